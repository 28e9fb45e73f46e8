/** The idle time of a plan, in which its system gets old. */
import type { Call } from '../../checkers/core/history/history.ts'
import { formatAge } from '../../checkers/run/expiry.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import type { RunningCluster } from '../backends/cluster.ts'
import type { Idling } from '../backends/idling.ts'
import { type Clock, seconds, sleep } from '../base/clock.ts'
import { EnvironmentError } from '../base/errors.ts'
import type { Recorder } from '../base/recorder.ts'
import type { DataType } from '../plugin/data-types.ts'
import type { System } from '../plugin/system.ts'
import type { Interpreter } from './interpreter.ts'
import type { Injector } from './schedule/injector.ts'
import { setUpSystem } from './setup.ts'

interface IdleContext {
  readonly run: RunRecord
  readonly clock: Clock
  readonly cluster: RunningCluster & Idling
  readonly recorder: Recorder
  readonly signal: AbortSignal
}

/** The idle time, if it lies within the main phase. */
export const findMainIdleTime = ({ idle }: Schedule): Schedule['idle'] => (idle?.beforeSetup ? undefined : idle)

/** The clock of a plan stops for its idle time as it does at a checkpoint. */
export const withIdleAsCheckpoint = (schedule: Schedule): Schedule =>
  findMainIdleTime(schedule) ? { ...schedule, checkpoints: [schedule.idle!.at] } : schedule

const letIdle = async ({ run, clock, cluster, recorder, signal }: IdleContext): Promise<void> => {
  const { at, for: forS, staysAwake = false } = run.schedule.idle!
  const wait = () => sleep(clock, seconds(forS), signal).then(() => ({ forS, timers: [] }))
  const idled = await (cluster.letIdle?.({ forS, staysAwake, signal }) ?? wait())
  recorder.recordObservation({ kind: 'idle', atS: at, ...idled })
}

/** Call this while no call is under way. */
export const passIdleTime = async (
  context: IdleContext & { readonly interpreter: Interpreter<Call>; readonly injector: Injector },
): Promise<void> => {
  // A server may close an idle connection, and it is not to blame if a client of the test then uses it.
  await context.interpreter.disconnect()
  await letIdle(context)
  context.injector.resume(context.run.schedule.idle!.at)
}

/**
 * A second setup could register a user twice or refill a stock, and the system would get the blame. So the only one
 * comes late. It may fail by design, for example if the first user must register within minutes of the start.
 */
export const setUpLate = async (context: IdleContext, system: System, dataType: DataType) => {
  const { run, cluster, signal } = context
  await letIdle(context)
  const setup = await setUpSystem(cluster, system, run, dataType, signal).catch((error: unknown) => {
    if (!(error instanceof EnvironmentError)) throw error
    throw new EnvironmentError(`after ${formatAge(run.schedule.idle!.for)} of idling, ${error.message}`, 'undecided')
  })
  if (run.schedule.start) await cluster.awaitIdle?.()
  return setup
}
