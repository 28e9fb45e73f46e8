/** Connects the logs of a cluster to its run: the environment gets a cluster that reports them at its end. */
import type { RunSpec } from '../../../results/contracts/run.ts'
import type { Environment } from '../../backends/cluster.ts'
import { guardLogFiles } from './losses.ts'
import type { LogPlan } from './patterns.ts'
import { RunLogs } from './run-logs.ts'

export class WatchedLogs {
  readonly environment: Environment
  private logs: RunLogs | undefined
  private wasReady = false

  constructor(
    environment: Environment,
    private readonly plan: LogPlan,
    { assertions }: Pick<RunSpec, 'assertions'>,
  ) {
    const up: Environment['up'] = async (request) => {
      // A cluster with log files cannot serve another run, which would be judged by their old lines.
      const { hasAllInDataFolder, ...system } = request.system
      const cluster = await environment.up({
        ...request,
        ...(hasAllInDataFolder && plan.files.length > 0 && { system }),
        logPaths: { files: plan.files, keep: plan.keep },
      })
      const logs = new RunLogs(cluster, plan, assertions === 'on')
      this.logs = logs
      return {
        ...cluster,
        ...(plan.files.length > 0 && guardLogFiles(cluster, logs)),
        finish: async (observe) => {
          try {
            await cluster.finish?.(observe)
          } finally {
            const found = await logs.finish(() => environment.clock.now())
            // A node that never came up has a problem with its set-up, even if it says so with an assertion.
            if (this.wasReady) for (const one of found) observe(one)
          }
        },
      }
    }
    this.environment = { ...environment, up }
  }

  noteReady(): void {
    this.wasReady = true
  }

  get hasFilesToKeep(): boolean {
    return this.logs !== undefined && this.plan.keep.length > 0
  }

  keepFiles(folder: string): Promise<readonly string[]> {
    return this.environment.drive(this.logs!.keepFiles(folder))
  }
}
