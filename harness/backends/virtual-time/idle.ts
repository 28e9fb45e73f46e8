/**
 * Lets a cluster get old. Waiting is free while all threads sleep, but a system that polls makes millions of system
 * calls in a day. So it stays awake only for a budget of calls. Then all its processes are suspended together, as on a
 * host that sleeps: the clocks go on, and each timer that is due fires once at the end. Calls are counted, and never
 * timed, so a run repeats exactly.
 */
import type { IdleTime, SeenTimer } from '../../../checkers/shared/departures.ts'
import { type Clock, seconds, sleep } from '../../base/clock.ts'
import type { IdleRequest } from '../idling.ts'
import type { Supervisor } from './supervisor.ts'

/** About half a second of the processor. An idle Redis makes as many system calls in ten minutes. */
const BUDGET = 40_000
/** A system is awake for at least this long before a suspension, to finish its work, and after it, to recover; s. */
const AWAKE_S = 20
/** A shorter suspension would save little, s. */
const MIN_SUSPENSION_S = 30
/** Each look costs a message. So after many, they are further apart; s. */
const LOOKS = { many: 600, firstS: 1, laterS: 60, longestS: 600 }
/** Timers whose waits differ by less than this factor are of one kind. */
const SIMILAR_WAIT = 1.25
const MIN_WAIT_S = 2

/** Keeps the first timer of each kind that fires within the idle time. */
class TimerLog {
  private readonly dues = new Set<string>()
  private readonly kinds = new Map<string, SeenTimer>()

  constructor(
    private readonly names: readonly string[],
    private readonly span: readonly [fromNs: number, toNs: number],
  ) {}

  get timers(): readonly SeenTimer[] {
    return [...this.kinds.values()]
  }

  /** @param list pairs of a node's index and a time, as the supervisor sends them */
  add(list: Buffer, nowNs: number): void {
    const [fromNs, toNs] = this.span
    for (let offset = 0; offset < list.length; offset += 16) {
      const node = this.names[Number(list.readBigInt64LE(offset))]
      const dueNs = Number(list.readBigInt64LE(offset + 8))
      const waitS = (dueNs - nowNs) / 1e9
      // An event loop computes the same timeout again and again, and rounds it each time.
      const id = `${node} ${Math.round(dueNs / 1e9)}`
      if (node === undefined || dueNs > toNs || waitS < MIN_WAIT_S || this.dues.has(id)) continue
      this.dues.add(id)
      const kind = `${node} ${Math.round(Math.log(waitS) / Math.log(SIMILAR_WAIT))}`
      this.kinds.getOrInsert(kind, { node, kind, afterS: (dueNs - fromNs) / 1e9, waitS: Math.round(waitS) })
    }
  }
}

/** @param names the nodes whose timers matter, in the order of their indexes */
export const letIdle = async (
  { supervisor, clock }: { readonly supervisor: Supervisor; readonly clock: Clock },
  names: readonly string[],
  { forS, staysAwake, signal }: IdleRequest,
): Promise<IdleTime> => {
  const [fromNs, maxCalls] = [clock.now(), supervisor.systemCalls + BUDGET]
  const toNs = fromNs + Math.round(seconds(forS))
  // A timer that was set at the start, for as long as the idle time lasts, finds the system awake again.
  const wakeNs = toNs - Math.max(seconds(AWAKE_S), fromNs + seconds(5))
  const log = new TimerLog(names, [fromNs, toNs])
  let suspension: IdleTime['suspension']
  for (let look = 0; clock.now() < toNs && !signal.aborted; look++) {
    log.add((await supervisor.ask('list_timers', {})).timers, clock.now())
    const nowNs = clock.now()
    const maySuspend = !staysAwake && nowNs >= fromNs + seconds(AWAKE_S) && nowNs < wakeNs - seconds(MIN_SUSPENSION_S)
    if (maySuspend && supervisor.systemCalls > maxCalls) {
      suspension = { afterS: (nowNs - fromNs) / 1e9, forS: (wakeNs - nowNs) / 1e9 }
      supervisor.suspendUntil(wakeNs)
      await sleep(clock, wakeNs - nowNs, signal)
      // An interrupted run must still reach its clients.
      supervisor.suspendUntil(0)
      continue
    }
    const leastNs = seconds(look < LOOKS.many ? LOOKS.firstS : LOOKS.laterS)
    // Soon after a timer has fired, its thread has set the next one.
    const stepNs = Math.max(leastNs, supervisor.nextWakeNs - nowNs + seconds(0.1))
    await sleep(clock, Math.min(stepNs, seconds(LOOKS.longestS), toNs - nowNs), signal)
  }
  return { forS: (clock.now() - fromNs) / 1e9, ...(suspension && { suspension }), timers: log.timers }
}
