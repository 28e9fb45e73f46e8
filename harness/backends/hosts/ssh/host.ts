/** Opens the hosts of a run, and checks what they can do. */
import { execFile } from 'node:child_process'
import { isIPv4 } from 'node:net'
import { promisify } from 'node:util'
import { EnvironmentError, messageOf, UsageError } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import type { Ability } from '../../../plugin/capabilities/abilities.ts'
import type { Machine } from '../../backend.ts'
import { computeVdsoPatch } from '../../shared/agent/clocks/image.ts'
import { HostAgent, listSshArguments, type Session } from './agent.ts'

export interface Host extends Session {
  readonly agent: HostAgent
  /** The name that the user has given to `ssh`. */
  readonly label: string
  /** The IPv4 address at which other nodes reach it. */
  readonly address: string
  /** The name or address at which clients reach it. */
  readonly clientHost: string
}

/** Logs in to a host. Close its agent afterwards. @throws EnvironmentError or UsageError with the remedy */
export const openHost = async (machine: Machine, owner: string, waitS: number, signal?: AbortSignal): Promise<Host> => {
  const agent = new HostAgent(machine)
  const close = (): void => agent.close()
  signal?.addEventListener('abort', close)
  try {
    const session = await agent.open(owner, waitS)
    const label = machine.destination
    const address = machine.address ?? session.serverAddress
    if (!isIPv4(address))
      throw new UsageError(`${label}: ssh reaches it at ${address}; give its IPv4 address, as in ${label}/10.0.0.1`)
    const clientHost = machine.address ?? (await findDirectName(machine, session)) ?? address
    return { ...session, agent, label, address, clientHost }
  } catch (error) {
    close()
    signal?.throwIfAborted()
    throw error
  } finally {
    signal?.removeEventListener('abort', close)
  }
}

/**
 * The name that `ssh` connects to. It may lead through NAT, and a certificate is likely to have it. Undefined if `ssh`
 * takes a proxy or a forwarded port, because the other ports of that name would belong to another machine.
 */
const findDirectName = async (machine: Machine, { sshPort }: Session): Promise<string | undefined> => {
  const { stdout } = await promisify(execFile)('ssh', ['-G', ...listSshArguments(machine)])
  const read = (key: string) => new RegExp(`^${key} (.*?)\\r?$`, 'm').exec(stdout)?.[1]
  const name = read('hostname')
  const isDirect = !read('proxy(?:jump|command)') && Number(read('port')) === sshPort
  return isDirect && !/^(localhost$|127\.|::1$)/.test(name ?? '') ? name : undefined
}

/** Returns why the host lacks something, or undefined. */
type Probe = (agent: HostAgent) => Promise<string | undefined>

/** Tries a script in a network namespace of its own, so that it leaves nothing on the host. */
const tryScript =
  (program: string, packageName: string, script: string, refusal: string): Probe =>
  async (agent) => {
    if (!(await agent.succeeds(['sh', '-c', `command -v ${program}`])))
      return `it has no ${program}: install ${packageName}`
    return (await agent.succeeds(['unshare', '-n', 'sh', '-c', script])) ? undefined : refusal
  }

const tryQueue = tryScript(
  'iptables-nft-restore',
  'iptables',
  'iptables-nft -t security -A INPUT -p tcp --dport 1 -j NFQUEUE --queue-num 7 --queue-bypass',
  'its kernel has no NFQUEUE',
)

const tryClock: Probe = async (agent) => {
  if (await agent.succeeds(['grep', '-qx', '3', '/proc/sys/kernel/yama/ptrace_scope']))
    return 'its kernel forbids ptrace (kernel.yama.ptrace_scope is 3)'
  return agent.memory
    .vdso()
    .then((image) => void computeVdsoPatch(image))
    .catch(messageOf)
}

/** The abilities that depend on the host. Signals work everywhere. */
export const abilityProbes = {
  partition: tryScript('nft', 'nftables', 'nft add table inet schism', 'root may not use nf_tables there'),
  delay: tryQueue,
  hold: tryQueue,
  clock: tryClock,
} as const satisfies Partial<Record<Ability, Probe>>

/** @throws EnvironmentError if no run can use the host */
export const requireBasics = async ({ agent, label }: Host, startsNodes: boolean): Promise<void> => {
  if (!(await agent.succeeds(['ss', '-V']))) throw new EnvironmentError(`${label} has no ss: install iproute2`)
  if (!startsNodes) return
  await agent.runTask(`make the namespaces of a node on ${label}`, ['unshare', '-fpu', '--mount-proc', 'true'])
}

/** @throws EnvironmentError naming a fault that the host cannot inject, and the reason */
export const requireAbilities = async (
  host: Host,
  needs: Readonly<Record<string, readonly Ability[]>>,
): Promise<void> => {
  for (const [ability, probe] of Object.entries(abilityProbes)) {
    const fault = Object.keys(needs).find((name) => needs[name]!.includes(ability as Ability))
    const reason = fault && (await probe(host.agent))
    if (reason) throw new EnvironmentError(`fault ${fault} is not available on ${host.label}: ${reason}`)
  }
}

/** Undoes all changes and logs out. If the connection is lost, the host does that by itself. */
export const closeHost = async ({ agent }: Host): Promise<void> => {
  try {
    if (await succeeds(agent.readTime())) await agent.ask('heal')
  } finally {
    agent.close()
  }
}
