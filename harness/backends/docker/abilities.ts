/**
 * Tests which abilities this machine's kernel and engine have. Each probe runs in the agent's container, in separate
 * namespaces, so it leaves nothing on the host. The probes are quick enough to precede every run; `schism doctor` also
 * tries each fault on a real node (effects.ts).
 */
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import type { System } from '../../plugin/system.ts'
import { buildProgramCommand } from '../shared/agent/programs.ts'
import { describeEngine, type Engine } from '../shared/engine/engine.ts'
import { explainMissingAbility } from './advice.ts'
import type { Agent } from './agent.ts'
import { type CgroupController, hasController } from './cgroups.ts'
import { probeClockShiftSupport } from './clocks/probe.ts'
import { locateDataMount, makeJail } from './disks/jail.ts'
import { createFileSystem, mountOptions } from './disks/storage.ts'

interface ProbeContext {
  readonly agent: Agent
  /** Absent for `schism doctor`, which checks only the machine. */
  readonly system?: System
}

/** Returns true, or the reason why the ability is missing. */
type Probe = (context: ProbeContext) => Promise<true | string>

/** Runs each script in a new network namespace. The probe passes if any of them succeeds. */
const tryAnyScript =
  (scripts: readonly string[], refusal: string, args: readonly string[] = []): Probe =>
  async ({ agent }) => {
    for (const script of scripts) {
      const command = ['sh', '-c', `ip link set lo up && ${script}`, 'sh', ...args]
      if (await agent.succeeds(['unshare', '-n', ...command])) return true
    }
    return refusal
  }

const rule = (family: string, hook: string, text: string): string =>
  `nft 'table ${family} schism { chain try { type filter hook ${hook} priority 0; ${text}; }; }'`

const netem = 'tc qdisc add dev lo root netem delay 1ms reorder 50% corrupt 1%'
const queue = `iptables-nft -t security -A INPUT -j NFQUEUE --queue-num 7 --queue-bypass && ${rule('inet', 'input', 'notrack')}`
const rate = [
  'ip link add schism0 type ifb',
  'ip link set schism0 up',
  'tc qdisc add dev lo clsact',
  'tc filter add dev lo ingress protocol ip u32 match ip src 127.0.0.2/32 action mirred egress redirect dev schism0',
  'tc qdisc add dev schism0 root handle 1: htb',
  'tc class add dev schism0 parent 1: classid 1:10 htb rate 1mbit',
  'tc qdisc add dev schism0 parent 1:10 tbf rate 1mbit burst 8192 latency 400ms',
].join(' && ')

const netemOrQueue = tryAnyScript([netem, queue], 'the kernel has neither netem nor NFQUEUE')

const isRealRoot = 'grep -q 4294967295 /proc/self/uid_map'

const trafficProbes = {
  partition: tryAnyScript(['nft add table inet schism'], 'nf_tables is missing'),
  loss: tryAnyScript([rule('inet', 'input', 'numgen random mod 10000 < 1 counter drop')], 'nf_tables lacks numgen'),
  duplicate: tryAnyScript(
    [rule('ip', 'prerouting', 'numgen random mod 10000 < 1 dup to 127.0.0.1')],
    'nf_tables cannot duplicate',
  ),
  delay: netemOrQueue,
  reorder: netemOrQueue,
  corrupt: tryAnyScript(
    [netem, `${queue} && { ${isRealRoot} || exec "$@"; }`],
    'the kernel has no netem, and does not let this engine change packets in NFQUEUE',
    buildProgramCommand('docker/traffic/try-corrupt.pl', buildProgramCommand('shared/agent/traffic/queue.pl')),
  ),
  hold: tryAnyScript([queue], 'the kernel has no NFQUEUE'),
  rate: tryAnyScript([rate], 'the kernel lacks htb, tbf, u32 or ifb'),
  reset: tryAnyScript(
    ['exec "$@"'],
    'the kernel cannot abort connections',
    buildProgramCommand('docker/traffic/try-reset.pl'),
  ),
} satisfies Partial<Record<Ability, Probe>>

/** Tests whether a simulated power failure drops unsynced writes. Returns true, or the reason why it does not work. */
export const probePowerLossSupport = async (agent: Agent): Promise<true | string> => {
  const jail = '/tmp/schism-probe'
  const clean = `umount ${locateDataMount(jail)}; rm -f ${jail}.img`
  try {
    await makeJail(agent, jail)
    const device = await createFileSystem(agent, jail, '16M')
    const output = await agent.runProgram('simulate a power failure', 'docker/disks/power.pl', [
      'lose',
      mountOptions,
      jail,
      device,
    ])
    if (output.startsWith('1 1 ')) return true
    return 'an ext4 that is shut down keeps what was not synced, or loses what was'
  } catch (error) {
    return `no ext4 on a loop device: ${messageOf(error)}`
  } finally {
    await agent.run(['sh', '-c', clean]).catch(() => {})
  }
}

const tryJail = async (agent: Agent): Promise<true | string> => {
  const jail = '/tmp/schism-jail'
  try {
    await makeJail(agent, jail)
    await agent.run([`${jail}/enter`, 'true'])
    return true
  } catch (error) {
    return `work on the files of a node cannot be confined: ${messageOf(error)}`
  }
}

const tryShellScript =
  (script: string, refusal: string): Probe =>
  async ({ agent }) =>
    (await agent.succeeds(['sh', '-c', script])) || refusal

const tryController =
  (name: CgroupController): Probe =>
  async ({ agent }) =>
    (await hasController(agent, name)) || `the engine gives containers no control group for ${name}`

const alwaysAvailable: Probe = async () => true

const tryMembership: Probe = async ({ system }) =>
  system === undefined || system.membership !== undefined ? true : 'schism cannot add or remove nodes of this system'

const probes: Partial<Readonly<Record<Ability, Probe>>> = {
  ...trafficProbes,
  processes: alwaysAvailable,
  signals: alwaysAvailable,
  // Pausing always works: without a cgroup freezer, schism uses SIGSTOP.
  freezer: alwaysAvailable,
  cpu: tryController('cpu'),
  memory: tryController('memory'),
  clock: ({ agent }) => probeClockShiftSupport(agent),
  files: ({ agent }) => tryJail(agent),
  volume: ({ agent }) => probePowerLossSupport(agent),
  'disk-rate': tryController('io'),
  versions: async ({ system }) =>
    system === undefined || system.upgrades !== undefined ? true : 'schism cannot change the version of this system',
  membership: tryMembership,
  spare: tryMembership,
  fds: tryShellScript('prlimit --pid $$ --nofile=100:', 'prlimit is refused'),
}

/** `schism doctor` reports a machine as unusable if it lacks one of these. */
export const essentialAbilities: readonly Ability[] = ['partition', 'processes', 'freezer']

export const testableAbilities = Object.keys(probes) as readonly Ability[]

/** Returns true, or the reason why the ability is missing. */
export const probeAbility = (ability: Ability, context: ProbeContext): Promise<true | string> =>
  probes[ability]?.(context) ?? Promise.resolve('only --backend virtual-time has it')

/**
 * Tests the abilities that a run's faults need.
 * @param needs fault → abilities
 * @throws EnvironmentError naming a fault that this machine cannot inject, and the reason
 */
export const requireAbilities = async (
  needs: Readonly<Record<string, readonly Ability[]>>,
  context: ProbeContext & { readonly engine: Engine },
): Promise<void> => {
  const faultByAbility = new Map<Ability, string>()
  for (const [fault, abilities] of Object.entries(needs).toReversed())
    for (const ability of abilities) faultByAbility.set(ability, fault)
  await Promise.all(
    [...faultByAbility].map(async ([ability, fault]) => {
      const answer = await probeAbility(ability, context)
      if (answer === true) return
      const reason = explainMissingAbility(ability, answer, await describeEngine(context.engine))
      throw new EnvironmentError(`fault ${fault} is not available here (${ability}): ${reason}`)
    }),
  )
}
