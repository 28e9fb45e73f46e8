/** Plays and stores the runs of a hunt on this machine. A run reuses the containers of the one before where the system allows it. */
import { join } from 'node:path'
import { formatReplayCommand } from '../../results/report/console.ts'
import type { RunRecord } from '../../results/run.ts'
import { files, runFolder } from '../../results/store.ts'
import { realEnvironment } from '../cluster/cluster.ts'
import { dockerCluster } from '../cluster/docker/docker.ts'
import { ReusedClusters } from '../cluster/reuse.ts'
import { simulatedEnvironment } from '../cluster/sim/sim.ts'
import type { Budget } from '../judge/limits.ts'
import { Progress } from '../run/progress.ts'
import { type RemoteEnvironment, type RunResult, runTest } from '../run/run.ts'
import type { ResolvedSystem } from '../user-systems/resolve.ts'

/** Where runs take place: here, or on the workers of a queue. */
export interface RunPlace {
  /** Runs at the same time. May change. */
  width(): number
  play(run: RunRecord): Promise<RunResult>
  /** Removes the containers. */
  close(): Promise<void>
}

export interface HereOptions {
  /** Absent: the runs are not in the deterministic machine. */
  readonly machine: RemoteEnvironment | undefined
  readonly threads: number
  /** Folder of all runs. */
  readonly store: string
  readonly budget: Budget
  readonly signal: AbortSignal
}

export const playRunsHere = (
  { catalog, cluster }: ResolvedSystem,
  { machine, threads, store, budget, signal }: HereOptions,
): RunPlace => {
  const clusters = new ReusedClusters(dockerCluster)
  const createEnvironment = (run: RunRecord) =>
    machine ??
    cluster?.createEnvironment(run) ??
    (run.cluster === 'sim' ? simulatedEnvironment(run) : realEnvironment(clusters))
  const play = async (planned: RunRecord): Promise<RunResult> => {
    const folder = runFolder(store, planned.id)
    const command =
      planned.cluster === 'vm'
        ? formatReplayCommand(folder)
        : `${planned.command} --plan ${join(folder, files.run)}`
    const result = await runTest({
      run: { ...planned, command },
      ...{ catalog, store, budget, signal },
      environment: createEnvironment(planned),
      reportMode: 'report-unless-valid',
      progress: new Progress('quiet'),
    })
    // Whatever went wrong must not last.
    if (result.verdict.problems.length > 0) await clusters.close()
    return result
  }
  return { width: () => threads, play, close: () => clusters.close() }
}
