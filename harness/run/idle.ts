/** The idle time of a plan, in which its system gets old. */
import type { Call } from '../../checkers/core/history/history.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import type { Idling } from '../backends/idling.ts'
import { type Clock, seconds, sleep } from '../base/clock.ts'
import type { Recorder } from '../base/recorder.ts'
import type { Interpreter } from './interpreter.ts'
import type { Injector } from './schedule/injector.ts'

interface IdleContext {
  readonly run: RunRecord
  readonly clock: Clock
  readonly cluster: Idling
  readonly interpreter: Interpreter<Call>
  readonly injector: Injector
  readonly recorder: Recorder
  readonly signal: AbortSignal
}

/** The clock of a plan stops for its idle time as it does at a checkpoint. */
export const withIdleAsCheckpoint = (schedule: Schedule): Schedule =>
  schedule.idle ? { ...schedule, checkpoints: [schedule.idle.at] } : schedule

/** Call this while no call is under way. */
export const passIdleTime = async (context: IdleContext): Promise<void> => {
  const { run, clock, cluster, interpreter, injector, recorder, signal } = context
  const { at, for: forS, staysAwake = false } = run.schedule.idle!
  // A server may close an idle connection, and it is not to blame if a client of the test then uses it.
  await interpreter.disconnect()
  const wait = () => sleep(clock, seconds(forS), signal).then(() => ({ forS, timers: [] }))
  const idled = await (cluster.letIdle?.({ forS, staysAwake, signal }) ?? wait())
  recorder.recordObservation({ kind: 'idle', atS: at, ...idled })
  injector.resume(at)
}
