/** What the commands that play a stored run again have in common. */
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import yargs, { type Options } from 'yargs'
import { defined } from '../../results/defined.ts'
import { readRecorded } from '../replay/recorded.ts'
import { planRun } from '../run/plan.ts'
import { Progress } from '../run/progress.ts'
import { Arguments, storeOption, valueOption } from './command.ts'
import { loadSystem, systemOptions } from './system-options.ts'

export const recordedOptions: Readonly<Record<string, Options>> = {
  jobs: valueOption('machines at the same time; default: one per core'),
  workload: valueOption('the file of the workload, if the run used one of your own'),
  store: storeOption,
}

export type OpenedRun = Awaited<ReturnType<typeof openRecorded>>

/** Loads a run or a finding and its system. @throws UsageError, StoreError */
export const openRecorded = async (text: string, args: Arguments, signal: AbortSignal) => {
  const store = resolve(args.text('store')!)
  const threads = args.whole('jobs', 1, 256) ?? availableParallelism()
  const recorded = readRecorded(store, text)
  const { system, words = [system], variables } = recorded.request
  const parsed = yargs(words).options(systemOptions).help(false).version(false).parseSync()
  const workload = args.text('workload') ?? (parsed.program ? recorded.request.workload : undefined)
  const given = { ...parsed, ...defined({ system: parsed._[0], workload }) }
  const found = await loadSystem(new Arguments(given), variables)
  const { catalog } = found
  const progress = new Progress(args.flag('quiet') || args.flag('json') ? 'quiet' : 'loud')
  return {
    ...{ recorded, found, catalog, store, threads, progress, signal },
    budget: { budgetMs: 60_000, memoryBytes: 2 ** 31 },
    printLine: (line: string) => progress.printLine(line),
    /** Plans the run again, under a new id. */
    plan: () => planRun(recorded.request, catalog),
  }
}
