/** Runs the minimizer against a fake system defined by a function. Time is measured in executed runs. */
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Catalog } from '../base/catalog.ts'
import { Minimizer, type MinimizerStrategy } from '../search/minimize/minimizer.ts'
import { hasValidSchedule } from '../search/minimize/valid-schedule.ts'
import type { Violation } from '../search/minimize/violation.ts'

export interface FakeSystem {
  readonly catalog: Catalog
  readonly maxRuns: number
  /** Returns the violation that a run shows, if any. @param nth the number of the run, starting at 1 */
  show(run: RunRecord, nth: number): Violation | undefined | Promise<Violation | undefined>
}

export const minimizeWith = async (strategy: MinimizerStrategy, found: Violation, fake: FakeSystem) => {
  const executed: RunRecord[] = []
  const minimizer = new Minimizer(found, strategy, {
    system: fake.catalog.systems.get(found.run.system)!,
    now: () => executed.length,
    until: fake.maxRuns,
    candidates: {
      isPossible: (run) => hasValidSchedule(run, fake.catalog),
      execute: async (runs, isEnough, onResult) => {
        for (const run of runs) {
          onResult(run, (await fake.show(run, executed.push(run))) ?? false)
          if (isEnough()) return
        }
      },
    },
  })
  const smallest = await minimizer.run()
  return { smallest, executed, needsAllFaults: minimizer.needsAllFaults }
}
