/** Lets `schism ci` and hunts play their runs through a queue. */
import type { RunRecord } from '../../results/run.ts'
import { StoreError } from '../../results/store.ts'
import type { RemoteCases } from '../ci/matrix.ts'
import type { CaseAnswer } from '../ci/worker.ts'
import { EnvironmentError, messageOf, UsageError, WithdrawnRun } from '../errors.ts'
import type { RemotePlayers } from '../hunt/hunter.ts'
import { describeRun } from '../hunt/summary.ts'
import type { Coordinator, JobRequest } from './coordinator.ts'
import type { ClusterName, Task } from './protocol.ts'

const MINUTE_MS = 60_000

/** A generous limit for a run, ms. The first run of a real system also builds its images, and perhaps a snapshot. */
const limitRunMs = (
  cluster: ClusterName,
  { timeLimitS }: Pick<RunRecord, 'timeLimitS'>,
): number => {
  const [minutes, slowness] = { sim: [4, 2], own: [5, 2], docker: [30, 2], vm: [45, 60] }[cluster]
  return minutes! * MINUTE_MS + slowness! * timeLimitS * 1000
}

export const playCasesOn = (coordinator: Coordinator): RemoteCases => ({
  widthFor: (cluster) => coordinator.widthFor(cluster),
  slotsFor: (cluster) => coordinator.slotsFor(cluster),
  stop: () => coordinator.stop('wanted'),
  play: (job) => {
    const { cluster, request, store, name: title } = job
    const timeoutMs = limitRunMs(cluster, request)
    return coordinator
      .play<CaseAnswer>({ cluster, title, task: { kind: 'case', job }, store, timeoutMs })
      .then(({ answer, tookMs }) => ({ ...answer, tookMs }))
      .catch((error: unknown): CaseAnswer => {
        const message = messageOf(error)
        if (error instanceof WithdrawnRun) return { kind: 'withdrawn', message }
        const isKnown = error instanceof EnvironmentError || error instanceof StoreError
        return {
          kind: error instanceof UsageError ? 'usage' : isKnown ? 'environment' : 'bug',
          message,
        }
      })
  },
})

const playOn = async <Answer>(coordinator: Coordinator, request: JobRequest): Promise<Answer> =>
  (await coordinator.play<Answer>(request)).answer

type RunSettings = Omit<Extract<Task, { kind: 'run' }>, 'kind' | 'run'>

export const playHuntOn = (
  coordinator: Coordinator,
  cluster: ClusterName,
  store: string,
  settings: RunSettings,
): RemotePlayers => ({
  width: () => coordinator.widthFor(cluster),
  playTrial: (task) =>
    playOn(coordinator, {
      ...{ cluster, store, title: `${task.target.system}, seed ${task.seed}` },
      task: { kind: 'trial', ...task },
      timeoutMs: limitRunMs(cluster, task.target),
    }),
  play: (run) =>
    playOn(coordinator, {
      ...{ cluster, store, title: `${run.system}, seed ${run.seed}: ${describeRun(run)}` },
      task: { kind: 'run', run, ...settings },
      timeoutMs: limitRunMs(cluster, run),
    }),
})
