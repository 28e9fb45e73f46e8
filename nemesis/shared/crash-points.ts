/**
 * Chooses the power failures and the disk errors that a search tries in a recorded run.
 *
 * Between two syncs, unsynced changes and acknowledgements only pile up. A failure just before the next sync takes
 * effect can lose the later changes, and so it can leave any state that an earlier failure could. So two kinds of
 * moments are enough: the end of each sync, and the time after a node's last sync.
 */
import {
  type CrashState,
  type FaultPoint,
  type Member,
  maskIds,
  type RecordedEvent,
  type RecordedRun,
  type RecordedSync,
  type RecordedUnsynced,
  type Timed,
} from '../../harness/index.ts'
import { listDiskStates } from './crash-states.ts'

type Moment = Timed<RecordedSync | RecordedUnsynced>

type Failure = { readonly targets: readonly string[]; readonly keeps: CrashState }

/** The states of one moment get these ranks, in order. Further states are not tried. */
const RANKS = [0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2] as const
/** The rank of losing all, if the node has not waited for its sync. */
const SUSPECT_RANK = -0.5
/** The maximum number of crash states to try on backing services, such as a database, for one recorded run. */
const MAX_BACKING_STATES = 6
/** Syncs that are closer than this belong to one operation, s. */
const BURST_S = 0.05
/** By this time, a sample has made about 50 calls; s. */
const ENOUGH_DATA_S = 1.25
/** How often a similar sync of one operation counts as a new place. */
const MAX_REPEATS = 2
/** A breakpoint that is set at a node's start must be reached within this time, s. */
const RECOVERY_S = 3
/** How long a node gets to acknowledge its last change, s. */
const REST_S = 1
/** How long the power stays off, s. */
const OUTAGE_S = 0.1
/** The nodes may be this far ahead of the schedule when a fault is injected, s. */
const LEAD_S = 0.001

/** Executed schedules keep hundredths of a second, so only such times replay exactly. */
const roundDown = (s: number): number => Math.floor(s * 100 + 1e-4) / 100

/**
 * Whether a node only backs the tested system, as a database does for an application. Others have tested its recovery,
 * and its configuration may not promise durability.
 */
const isBacking = ({ topology, events }: RecordedRun, node: Member): boolean =>
  !node.serves &&
  (topology.dependencies?.some(({ to }) => [node.role, node.service].includes(to)) ||
    !events.some((event) => event.type === 'request' && event.from === node.name))

const findMember = ({ topology }: RecordedRun, name: string): Member =>
  topology.members.find((member) => member.name === name)!

const hasWritten = (event: Timed<RecordedEvent>): event is Moment =>
  event.type === 'sync' || (event.type === 'unsynced' && event.changes.length > 0)

const findLastBoot = ({ events, fromS, untilS }: RecordedRun) =>
  events.findLast(
    (event): event is Extract<Timed<RecordedEvent>, { type: 'boot' }> =>
      event.type === 'boot' && event.at > Math.max(0, fromS) && event.at <= untilS,
  )

/** The moments at which a new fault can act. Those before a restart belong to the fault that has caused it. */
const listMoments = (run: RecordedRun): readonly Moment[] => {
  const fromS = findLastBoot(run)?.at ?? run.fromS
  return run.events
    .filter((event) => event.type === 'sync' || event.type === 'unsynced')
    .filter(({ at }) => at > fromS && at <= run.untilS)
}

/**
 * Whether a sync belongs to the first operation that writes, or to the recovery from it. No acknowledged data is at
 * stake then.
 */
const isFirstWrite = (run: RecordedRun, moment: Moment): boolean => {
  const first = run.events.find((event) => event.at > 0 && hasWritten(event))
  const at = findLastBoot(run) === undefined ? moment.at : run.fromS
  return moment.type === 'sync' && at - (first?.at ?? at) <= BURST_S
}

/** Whether the node has sent something between a change and the end of its sync, perhaps an acknowledgement. */
const hasSentBeforeSync = (moment: Moment): boolean =>
  moment.type === 'sync' && moment.changes.some(({ file, precedesSend }) => precedesSend && file === moment.file)

/** Moments with the same name are similar. A backing service has only one place for each file that it syncs. */
const namePlace = (run: RecordedRun, moment: Moment): string => {
  const member = findMember(run, moment.node)
  const role = maskIds(member.role)
  const file = moment.type === 'sync' ? moment.file : undefined
  const when = file === undefined ? 'at rest' : `syncing ${maskIds(file) || 'its data folder'}`
  if (isBacking(run, member)) return `${role} ${when}`
  const first = isFirstWrite(run, moment) ? ' at its first write' : ''
  const restart = findLastBoot(run) === undefined ? '' : ' after a restart'
  const names = new Map([...new Set(moment.changes.map((one) => one.file))].map((name) => [name, maskIds(name)]))
  const counts = Map.groupBy(moment.changes, (one) => `${one.action} ${names.get(one.file)}`)
  // Only the synced file's changes are counted. Files that are never synced would make each sync differ from the last.
  const kinds = [...counts].map(([kind, same]) =>
    same[0]!.file === file ? `${kind} (${same.length > 2 ? 'many' : same.length})` : kind,
  )
  const sectors = moment.changes.some((one) => one.file === file && one.canTear) ? ', across sectors' : ''
  return `${role} ${when}${first}${restart}; unsynced: ${kinds.toSorted().join(', ') || 'nothing'}${sectors}`
}

const CHANGES = {
  write: 'writes to',
  resize: 'new size of',
  create: 'creation of',
  remove: 'removal of',
  rename: 'renaming of',
}

/** Names a moment for people. Places that differ only in the number of their changes get the same name. */
const labelMoment = (run: RecordedRun, moment: Moment): string => {
  const member = findMember(run, moment.node)
  const what = moment.type === 'sync' ? `syncs ${maskIds(moment.file) || 'its data folder'}` : 'is idle'
  const subject = `${maskIds(member.service ?? member.role)} ${what}`
  if (isBacking(run, member)) return subject
  const when = findLastBoot(run) ? ' after a restart' : isFirstWrite(run, moment) ? ' for its first write' : ''
  const changes = new Set(moment.changes.map(({ action, file }) => `${CHANGES[action]} ${maskIds(file)}`))
  return `${subject}${when} (unsynced: ${[...changes].toSorted().join(', ') || 'nothing'})`
}

/**
 * One operation may sync a file twice in the same way, such as a record and then its header. These are different
 * places.
 */
const groupByPlace = <M extends Moment>(run: RecordedRun, moments: readonly M[]) => {
  const lasts = new Map<string, { readonly at: number; readonly repeats: number }>()
  return Map.groupBy(moments, (moment) => {
    const place = namePlace(run, moment)
    const last = lasts.get(moment.node + place)
    const isRepeated = last !== undefined && moment.at - last.at <= BURST_S
    const repeats = isRepeated ? Math.min(last.repeats + 1, MAX_REPEATS) : 0
    lasts.set(moment.node + place, { at: moment.at, repeats })
    return place + '; again'.repeat(repeats)
  })
}

/**
 * Picks one of several similar moments. A later operation has more to lose, but each crash state repeats all before it.
 * Among the replicas that sync it, the first one comes before any of them has it on its disk. After a restart, the
 * first moment is that of the recovery.
 */
const pickMoment = <M extends Moment>(run: RecordedRun, similar: readonly M[]): M => {
  const starts = similar.filter(({ at }, index) => at - (similar[index - 1]?.at ?? -Infinity) > BURST_S)
  return (!findLastBoot(run) && starts.findLast(({ at }) => at <= run.fromS + ENOUGH_DATA_S)) || similar[0]!
}

/**
 * Lists the failures at one moment. All nodes with data lose power together, because the others would repair a single
 * one.
 */
const listFailures = (run: RecordedRun, moment: Moment) => {
  const { node, changes } = moment
  const isAlone = isBacking(run, findMember(run, node))
  const mayLoseAcknowledged = !isAlone && run.mayLoseWrites !== true
  const writers = new Set(run.events.filter(hasWritten).map((event) => event.node))
  const targets = run.topology.members
    .filter((one) => one.name === node || (!isAlone && writers.has(one.name) && !isBacking(run, one)))
    .map(({ name }) => name)
  const others = mayLoseAcknowledged ? {} : Object.fromEntries(targets.map((name) => [name, 'all']))
  const penalty = isAlone ? 2 : Number(isFirstWrite(run, moment))
  const isSuspect = mayLoseAcknowledged && hasSentBeforeSync(moment)
  return listDiskStates(changes, mayLoseAcknowledged)
    .slice(0, isAlone ? 2 : RANKS.length)
    .map(({ name, kind, keeps }, index) => ({
      name,
      kind,
      rank: isSuspect && index === 0 ? SUSPECT_RANK : Math.min(2, RANKS[index]! + penalty),
      failure: { targets, keeps: { ...others, [node]: keeps } },
    }))
}

const listPoints = <M extends Moment, P extends Failure>(
  run: RecordedRun,
  moments: readonly M[],
  plan: (moment: M, failure: Failure) => Pick<FaultPoint<P>, 'at' | 'for' | 'actsAt' | 'plan'>,
): readonly FaultPoint<P>[] => {
  let backingStates = 0
  return [...groupByPlace(run, moments)].flatMap(([place, similar]) => {
    const moment = pickMoment(run, similar)
    const isLimited = isBacking(run, findMember(run, moment.node))
    const row = labelMoment(run, moment)
    return listFailures(run, moment)
      .filter(() => !isLimited || ++backingStates <= MAX_BACKING_STATES)
      .map(({ name, kind, rank, failure }) => ({
        unit: 'crash state',
        place: `${place}; ${name}`,
        label: { row, column: kind },
        rank,
        isBasic: !isLimited,
        ...plan(moment, failure),
      }))
  })
}

/**
 * When to set the breakpoint for a sync, s. It is late, so that it counts few calls, and clear of the node's other
 * syncs.
 */
const findStart = (run: RecordedRun, sync: Moment, syncs: readonly Moment[]) => {
  const boot = findLastBoot(run)
  if (boot !== undefined && sync.at < boot.at + RECOVERY_S)
    // The breakpoint must be set before the node starts. Episodes of one fault cannot overlap, so one takes over from
    // the other.
    return boot.followsBreakpoint
      ? { at: roundDown(boot.at), duringRecovery: true as const }
      : { at: roundDown(boot.at - 0.01) }
  let at = roundDown(sync.at - LEAD_S)
  const isUnclear = (other: Moment): boolean => Math.abs(other.at - at) < LEAD_S
  while (at > run.fromS && syncs.some(isUnclear)) at = roundDown(at - 0.01)
  return { at: Math.max(0, at) }
}

/** The plans of `syscall:crash` that cut the power at the end of a sync. */
export const listSyncCrashPoints = (run: RecordedRun) =>
  listPoints(
    run,
    listMoments(run).filter(({ type }) => type === 'sync'),
    (sync, { targets, keeps }) => {
      const syncs = run.events.filter((event) => event.type === 'sync').filter(({ node }) => node === sync.node)
      const { at, ...start } = findStart(run, sync, syncs)
      const nth = syncs.filter((other) => other.at > at).indexOf(sync as Timed<RecordedSync>) + 1
      const caller = targets.length > 1 && { caller: sync.node }
      const call = { ...caller, call: 'sync-end', nth, losesUnsynced: true } as const
      const length = roundDown(sync.at - at + OUTAGE_S)
      return { at, for: length, actsAt: sync.at, plan: { targets, ...call, keeps, ...start } }
    },
  )

/** The plans of `lose-unsynced` that lose changes which no sync follows. */
export const listUnsyncedCrashPoints = (run: RecordedRun): readonly FaultPoint<Failure>[] => {
  const lasts = new Map(listMoments(run).map((moment) => [moment.node, moment]))
  const moments = [...lasts.values()].filter(({ type }) => type === 'unsynced')
  const points = listPoints(run, moments, ({ at }, plan) => ({
    at: roundDown(Math.max(at + 0.02, Math.min(at + REST_S, run.untilS - OUTAGE_S))),
    for: OUTAGE_S,
    plan,
  }))
  // A failure that loses nothing is a `kill`.
  return points.filter(({ plan }) => Object.values(plan.keeps).some((kept) => kept !== 'all'))
}

/** A node goes on for this long after an error, so that later writes can build on the damage; s. */
const AFTER_ERROR_S = 0.5
/** How many of the writes before one sync are failed in turn. */
const MAX_FAILED_WRITES = 3

/** The plans of `syscall:error`. They fail each distinct sync, and the writes that it would have made durable. */
export const listErrorPoints = (run: RecordedRun) => {
  const all = run.events.filter((event) => event.type === 'sync')
  const moments = listMoments(run)
    .filter((moment) => moment.type === 'sync')
    .filter(({ node }) => !isBacking(run, findMember(run, node)))
  if (findLastBoot(run) !== undefined) return []
  return [...groupByPlace(run, moments)].flatMap(([name, similar]) => {
    // Earlier writes have left something to lose, and later ones follow.
    const sync = similar[(similar.length - 1) >> 1]!
    const own = all.filter(({ node }) => node === sync.node)
    const { at } = findStart(run, sync, own)
    const before = own.filter((one) => one.at > at && one.at <= sync.at && one !== sync)
    const isFollowed = own.some((one) => one.at > sync.at + BURST_S)
    const row = labelMoment(run, sync)
    const toPoint = (call: 'write' | 'fsync', nth: number, what: string, rank: number) => ({
      unit: 'disk call',
      place: `${name}; ${what}${isFollowed ? '; more writes follow' : ''}`,
      family: `${call} ${maskIds(sync.file)} ${isFollowed}`,
      way: 'with an error',
      label: { row, column: `${what} fails` },
      rank: rank + (isFollowed ? 0 : 1),
      at,
      for: roundDown(sync.at - at + AFTER_ERROR_S),
      actsAt: sync.at,
      plan: { targets: [sync.node], call, nth },
    })
    // A recording has pages instead of calls, so these numbers are estimates. Any other write is as good a place.
    const countWrites = ({ file, changes }: RecordedSync): number =>
      changes.filter((change) => change.action === 'write' && change.file === file).length
    const earlier = before.reduce((sum, one) => sum + countWrites(one), 0)
    const writes = Array.from({ length: Math.min(countWrites(sync), MAX_FAILED_WRITES) }, (_, nth) =>
      toPoint('write', earlier + nth + 1, `write ${nth + 1}`, nth / 3),
    )
    if (run.mayLoseWrites === true || !sync.call.includes('sync')) return writes
    const nth = before.filter(({ call }) => call.includes('sync')).length + 1
    return [...writes, toPoint('fsync', nth, 'the sync', 0.3)]
  })
}
