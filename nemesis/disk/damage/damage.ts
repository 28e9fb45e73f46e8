/**
 * Shared code for the faults that damage data files. The plan's seed and the existing files determine which bytes are
 * hit. No replicated system promises to survive damage on a majority, so hitting more than a minority requires `force`.
 *
 * Healing does not undo the damage, because the system may have written since, and restoring the old bytes would
 * corrupt the files again. It restarts the nodes that exited. If a node cannot start with its damaged data, and a
 * majority of the nodes with its role is running, it is repaired as an operator would: it restarts with an empty data
 * folder, as a new member if the system tracks membership. Generated plans hit the same node throughout a run, because
 * damage accumulates and because etcd only accepts a new member while all others are healthy.
 */
import { createHash } from 'node:crypto'
import { z } from 'zod'
import {
  type ClusterWith,
  type DataEdit,
  type DataFile,
  type Disks,
  defineFault,
  type Evidence,
  type Fault,
  type Injection,
  type Member,
  maxTargetCount,
  minorityOf,
  type Random,
  resolveTargets,
  type Targets,
  type Topology,
  targets,
  unknownTargets,
} from '../../../harness/index.ts'
import { chooseNodesWithDisks } from '../../shared/disks.ts'
import { listNodeNames, readStates } from '../../shared/nodes.ts'

const GLOB_ERROR =
  'expected at most 3 stars (** counts as one), 2 pairs of braces, 6 commas and 200 characters: ' +
  'letters, digits, spaces, classes such as [0-9], and * ? { , } / . _ - @ = : ~ # %'

/**
 * The syntax that a glob may use. Other characters, such as `+`, are forbidden because the glob matcher would treat
 * them as regular expression operators.
 */
const GLOB_SYNTAX = /^(?:[\p{L}\p{N} *?{,}/._@=:~#%-]|\[\^?[\w-]+\])*$/u

/**
 * Whether a glob is safe to match. Plans are untrusted input, and matching time grows exponentially with stars and
 * braces.
 */
const isSimpleGlob = (glob: string): boolean => {
  const count = (pattern: RegExp) => (glob.match(pattern) ?? []).length
  const isSmall = glob.length <= 200 && count(/\*\*?/g) <= 3 && count(/\{/g) <= 2 && count(/,/g) <= 6
  return isSmall && GLOB_SYNTAX.test(glob)
}

/** The fields of every plan that damages files. */
export const damagePlanFields = {
  targets,
  /** The files that may be hit, relative to the data folder. */
  glob: z.string().min(1).refine(isSimpleGlob, GLOB_ERROR).default('**/*'),
  /** Determines which bytes are damaged. */
  seed: z.int().min(0),
  /** Kill the nodes first, so that they find the damage when they restart. */
  killFirst: z.literal(true).exactOptional(),
  /** Allow damage on more than a minority of the nodes. */
  force: z.literal(true).exactOptional(),
}
const fields = z.strictObject(damagePlanFields)
export type DamagePlan = z.output<typeof fields>

/** One damaged byte range. */
export type DamagedRange = {
  readonly node: string
  readonly path: string
  readonly at: number
  readonly bytes: number
  /**
   * The content before the damage (`was`) and after it (`is`), in hex or as a hash. `is` is empty after a truncation.
   */
  readonly was: string
  readonly is: string
  /** Whether the damage took effect: reading the range back right away showed the planned change. */
  readonly took: boolean
}
type DamageRecord = { readonly killed: boolean; readonly damage: readonly DamagedRange[] }

interface DamageFault<P extends DamagePlan> extends Pick<Fault<P>, 'summary' | 'schema' | 'evidence'> {
  /** Generates the plan fields that are specific to this fault. */
  generateFields(random: Random): Omit<P, keyof DamagePlan>
  /** Damages files of one node. */
  damage(cluster: ClusterWith<'disks' | 'processes'>, node: string, plan: P): Promise<readonly DamagedRange[]>
}

export const defineDamageFault = <P extends DamagePlan>({
  generateFields,
  damage,
  ...fault
}: DamageFault<P>): Fault<P, DamageRecord> =>
  defineFault<P, DamageRecord, 'files' | 'processes'>({
    ...fault,
    unknownNodes: (plan, topology) => unknownTargets(plan.targets, topology),
    refuses: rejectMajorityDamage,
    needs: ['files', 'processes'],
    harm: 'damages-data',
    effects: { isForced: ({ force }) => force },
    plan: (topology, random) =>
      ({
        targets: planDamageTargets(topology),
        glob: '**/*',
        seed: random.int(0, 2 ** 31 - 1),
        ...generateFields(random),
        ...(random.int(0, 1) === 1 ? { killFirst: true } : {}),
      }) as unknown as P,
    async inject(cluster, plan) {
      const targets = await resolveDamageTargets(cluster, plan)
      const damaged = await Promise.all(targets.map((name) => damage(cluster, name, plan)))
      return { targets, done: { killed: plan.killFirst === true, damage: damaged.flat() } }
    },
    async observe(_, { done: { damage } }) {
      const took = damage.filter((one) => one.took).length
      const files = new Set(damage.map(({ node, path }) => `${node}:${path}`)).size
      return {
        held: damage.length > 0 && took === damage.length,
        summary: `${took} of ${damage.length} damaged places in ${files} files were verified`,
      }
    },
    heal: healDamage,
    healed: checkDamageHealed,
  })

/**
 * Picks the one node that generated plans damage: the last node that serves clients, or the last node if none serves
 * clients.
 */
export const planDamageTargets = ({ members, stateless }: Topology): Targets => {
  const stateful = members.filter(({ name }) => !stateless?.includes(name))
  return [(stateful.findLast(({ serves }) => serves) ?? stateful.at(-1)!).name]
}

/** Returns an error message if the plan could hit more than a minority and does not set `force`. */
export const rejectMajorityDamage = (
  { targets, force }: { readonly targets: Targets; readonly force?: true },
  { members }: Pick<Topology, 'members'>,
): string | undefined => {
  if (force === true) return undefined
  if (typeof targets === 'string' || 'role' in targets)
    return refuseMajority(maxTargetCount(targets, members), members.length)
  // Count per role: a minority of all nodes may still be a majority of the servers.
  return [...new Set(members.map(({ role }) => role))]
    .map((role) =>
      refuseMajority(maxTargetCount(targets, members, role), members.filter((member) => member.role === role).length),
    )
    .find((refusal) => refusal !== undefined)
}

const refuseMajority = (hit: number, nodes: number): string | undefined =>
  hit <= minorityOf(nodes)
    ? undefined
    : `would damage ${hit} of ${nodes} nodes, more than a minority: choose fewer, or set "force": true`

/**
 * Each cluster's repair in progress, keyed by `cluster.disks`. Repairs run one at a time, because a second repair would
 * mistake the nodes that the first has stopped for broken ones.
 */
const repairs = new WeakMap<Disks, Promise<void>>()

/** Resolves the plan's targets, and kills them if `killFirst` is set. @throws Error if they are more than a minority */
export const resolveDamageTargets = async (
  cluster: ClusterWith<'disks' | 'processes'>,
  { targets, killFirst, force }: Pick<DamagePlan, 'targets' | 'killFirst' | 'force'>,
): Promise<readonly string[]> => {
  const wanted = await resolveTargets(cluster, targets)
  const refusal = rejectMajorityDamage({ targets: wanted, ...(force && { force }) }, { members: cluster.nodes })
  if (refusal !== undefined) throw new Error(refusal)
  const nodes = await chooseNodesWithDisks(cluster, wanted, { targets })
  // Wait for any repair in progress, because a node that is being repaired has no files to damage.
  await repairs.get(cluster.disks)?.catch(() => {})
  if (killFirst === true) await cluster.processes.kill(nodes)
  return nodes
}

/** Lists a node's non-empty data files that match the glob. @throws Error if there are none */
export const findFilesToDamage = async (
  cluster: ClusterWith<'disks'>,
  node: string,
  glob: string,
): Promise<readonly DataFile[]> => {
  let all = await cluster.disks.list(node, '**/*')
  // Wait up to 2 s for files to appear: a node that has just started with an empty data folder has none yet.
  for (let tries = 0; all.length === 0 && tries < 20; tries++) {
    await cluster.sleep(100)
    all = await cluster.disks.list(node, '**/*')
  }
  const files = (await cluster.disks.list(node, glob)).filter(({ bytes }) => bytes > 0)
  if (files.length > 0) return files
  const some = all.slice(0, 5).map(({ path }) => path)
  throw new Error(
    `no file with content matches ${JSON.stringify(glob)} in the data folder of ${node}: ` +
      `it has ${all.length} files${some.length > 0 ? `, such as ${some.join(', ')}` : ''}`,
  )
}

/** Identifies file content in a record: up to 16 bytes in hex, longer content by a SHA-256 prefix. */
export const fingerprintContent = (content: Buffer): string =>
  content.length <= 16
    ? content.toString('hex')
    : `sha256:${createHash('sha256').update(content).digest('hex').slice(0, 16)}`

/** An edit to a byte range, with the range's previous content. */
interface Change extends DataEdit {
  readonly was: Buffer
}

/** Overwrites byte ranges. @returns the damage done, omitting ranges whose file has since been deleted */
export const overwriteRanges = async (
  cluster: ClusterWith<'disks'>,
  node: string,
  changes: readonly Change[],
): Promise<readonly DamagedRange[]> => {
  const readBack = await cluster.disks.write(node, changes)
  return changes.flatMap(({ path, at, was, content }, index): DamagedRange[] => {
    const found = readBack[index]!
    if (found.length === 0) return []
    const took = found.equals(content) && !found.equals(was)
    const [before, after] = [fingerprintContent(was), fingerprintContent(found)]
    return [{ node, path, at, bytes: was.length, was: before, is: after, took }]
  })
}

/** How long a restarted node must stay up to show that it accepted its data. */
const MIN_UPTIME_MS = 2000
/**
 * How much longer healing waits for the system to become ready, in case a slow node has not read its damaged data yet.
 */
const SLOW_START_MS = 6000

/** A repair is retried because healing another fault may restart the node in the middle of the repair. */
const MAX_REPAIR_ATTEMPTS = 3

/** Restarts the nodes that exited, and repairs any that exit again because of their damaged data. */
export const healDamage = (cluster: ClusterWith<'disks' | 'processes'>): Promise<void> => {
  const disks = cluster.disks
  const before = repairs.get(disks) ?? Promise.resolve()
  const repair = before.catch(() => {}).then(() => startOrRepair(cluster))
  repairs.set(disks, repair)
  return repair
}

const startOrRepair = async (cluster: ClusterWith<'disks' | 'processes'>): Promise<void> => {
  const ended = await findGone(cluster, listNodeNames(cluster))
  // Ignore start failures: a node that rejects its damaged data is repaired below.
  await Promise.all(ended.map((name) => cluster.processes.start([name]).catch(() => {})))
  const damaged = await cluster.disks.damaged()
  const started = damaged.filter((name) => ended.includes(name))
  const deadline = cluster.uptimeMs() + MIN_UPTIME_MS
  while ((await findGone(cluster, started)).length < started.length && cluster.uptimeMs() < deadline)
    await cluster.sleep(100)
  // Also wait until the system is ready or a node exits. A JVM, or a node that another fault has just restarted, may
  // not have read its damaged data yet.
  if (damaged.length > 0) await cluster.awaitReady?.(SLOW_START_MS, new AbortController().signal).catch(() => {})
  const gone = await findGone(cluster, listNodeNames(cluster))
  const repairable = damaged.filter((name) => gone.includes(name) && isMajorityRunning(cluster.nodes, name, gone))
  if (repairable.length > 0) await replaceData(cluster, repairable)
}

/** Whether a majority of the nodes with this node's role is running, so that they can restore its data. */
const isMajorityRunning = (nodes: readonly Member[], name: string, gone: readonly string[]): boolean => {
  const { role } = nodes.find((node) => node.name === name)!
  const sameRole = nodes.filter((node) => node.role === role)
  return sameRole.filter((node) => !gone.includes(node.name)).length > sameRole.length / 2
}

/** Repairs broken members as an operator would: deletes their data and lets them rejoin as new members. */
const replaceData = async (cluster: ClusterWith<'processes'>, nodes: readonly string[]): Promise<void> => {
  for (let round = 1; ; round++) {
    try {
      await cluster.processes.kill(nodes)
      await cluster.processes.wipe(nodes)
      break
    } catch (error) {
      if (round === MAX_REPAIR_ATTEMPTS) throw error
    }
  }
  await cluster.membership?.restore()
  await cluster.processes.start(nodes)
}

const findGone = async (cluster: ClusterWith<'processes'>, nodes: readonly string[]): Promise<readonly string[]> => {
  const states = await readStates(cluster, nodes)
  return nodes.filter((_, index) => states[index]!.state === 'gone')
}

/** Evidence after healing: reports how much damage remains, and checks that only damaged targets are down. */
export const checkDamageHealed = async (
  cluster: ClusterWith<'disks' | 'processes'>,
  { targets, done }: Injection<Pick<DamageRecord, 'damage'>>,
): Promise<Evidence> => {
  const [left, dead, damaged] = await Promise.all([
    countRemainingDamage(cluster, targets, done.damage),
    findGone(cluster, targets),
    cluster.disks.damaged(),
  ])
  const replaced = targets.filter((name) => !damaged.includes(name))
  const summary = [
    ...(done.damage.length > 0 ? [`${left} of ${done.damage.length} damaged places are unchanged`] : []),
    ...(replaced.length > 0 ? [`${replaced.join(', ')} could not start with the damaged data and started empty`] : []),
    dead.length > 0 ? `${dead.join(', ')} cannot run with the damaged data` : 'all nodes run',
  ].join('; ')
  const held = dead.every((name) => damaged.includes(name))
  return { held, summary, details: { dead, replaced } }
}

/** Counts the damaged ranges that have not been overwritten since. */
const countRemainingDamage = async (
  cluster: ClusterWith<'disks'>,
  nodes: readonly string[],
  damage: readonly DamagedRange[],
): Promise<number> => {
  const left = await Promise.all(
    nodes.map(async (node) => {
      const nodeDamage = damage.filter((one) => one.node === node)
      const now = await cluster.disks.read(node, nodeDamage)
      return nodeDamage.filter(({ is }, index) => fingerprintContent(now[index]!) === is)
    }),
  )
  return left.flat().length
}
