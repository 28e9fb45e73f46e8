/** For tests of schedules: runs a schedule with fake faults on virtual time, and records what happens. */
import type { PlannedEpisode, Schedule } from '../../results/contracts/schedule.ts'
import { Scheduler } from '../backends/shared/simulated/scheduler.ts'
import { seconds, sleep } from '../base/clock.ts'
import { random } from '../base/random.ts'
import type { Fault } from '../plugin/fault.ts'
import { Injector } from '../run/schedule/injector.ts'
import { Triggers } from '../run/schedule/triggers.ts'
import { type FakeFaultBehaviour, TestRecorder, testCluster, testFault } from './faults.ts'

const plan = { targets: ['n1'] }
/** Builds an episode that by default lasts 2 s and targets n1. */
export const episode = (fault: string, changes: Partial<PlannedEpisode> = {}): PlannedEpisode => ({
  for: 2,
  fault,
  plan,
  ...changes,
})

export interface RunScheduleOptions {
  readonly faults?: Readonly<Record<string, FakeFaultBehaviour>>
  readonly lenientFaults?: boolean
  /** The readiness check of a system that needs an operator. */
  readonly repair?: (clock: Scheduler) => Promise<void>
  /** The length of the main phase, in seconds. */
  readonly limitS?: number
  /** Runs concurrently with the schedule. */
  readonly beside?: (stage: { clock: Scheduler; recorder: TestRecorder; triggers: Triggers }) => Promise<void>
}

/** Runs the schedule. Returns its fault events as lines, its warnings, its error message and the executed episodes. */
export const runSchedule = async (content: Schedule | readonly PlannedEpisode[], options: RunScheduleOptions = {}) => {
  const schedule: Schedule = 'episodes' in content ? content : { episodes: [...content] }
  const clock = new Scheduler()
  const triggers = new Triggers(schedule.episodes)
  const recorder = new TestRecorder(clock, (event) => triggers.handleEvent(event))
  const names = new Set(schedule.episodes.map(({ fault }) => fault))
  const faults = new Map<string, Fault>([...names].map((name) => [name, testFault(clock, options.faults?.[name])]))
  const injector = new Injector({
    schedule,
    faults,
    cluster: { ...testCluster(), awaitReady: async () => options.repair?.(clock) },
    repairMs: options.repair && 60_000,
    clock,
    recorder,
    triggers,
    random: random(1),
    lenientFaults: options.lenientFaults ?? false,
  })
  const over = new AbortController()
  let error: unknown
  await clock.run(
    Promise.all([
      injector.run(over.signal).catch((thrown: unknown) => {
        error = thrown
      }),
      sleep(clock, seconds(options.limitS ?? 60)).then(() => over.abort()),
      options.beside?.({ clock, recorder, triggers }),
    ]),
  )
  const warnings = recorder.events.flatMap(({ f, value }) =>
    f === 'observe' ? [(value as { message?: string }).message ?? ''] : [],
  )
  const message = error instanceof Error ? error.message : undefined
  return { testRun: recorder.testRun(), warnings, message, executed: injector.executedEpisodes() }
}
