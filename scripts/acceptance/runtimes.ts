/**
 * Runs a small server in each of today's runtimes on virtual time (`corpus/runtimes/`). Its runs must repeat exactly, a
 * hunt must find its bug from a snapshot, and the fixed server must pass.
 */
import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import type { RunSummary } from '../../harness/search/loop/coverage.ts'
import { root } from '../setup.mjs'
import type { Context, Outcome, Part } from './part.ts'
import { type RunResult, runSchism } from './schism.ts'

const FOLDER = join(root, 'corpus/runtimes')
const RUNTIMES: readonly string[] = ['go', 'erlang', 'tokio', 'java', 'python', 'bun', 'musl']
/** With one job, a seed gives the same runs on every host. */
const HUNT: readonly string[] = ['--seed', '1', '--jobs', '1', '--shrink-runs', '0']
/** The other runs may start a cluster, or follow an earlier run to its end. */
const MIN_RESTORED_SHARE = 0.75

interface Hunt {
  readonly outcome: string
  readonly results: readonly RunResult[]
  readonly trials: readonly RunSummary[]
}

const select = (runtime: string): readonly string[] => [
  '--compose',
  join(FOLDER, 'compose.yaml'),
  '--service',
  runtime,
  '--client',
  'http',
]

const checkReplay = async (runtime: string, context: Context): Promise<string> => {
  const settings = '--backend virtual-time --workload register --faults kill --time-limit 4 --seed 1'.split(' ')
  const test = ['test', ...select(runtime), ...settings]
  const folders = new Set<string>()
  for (const argv of [test, test, ['replay', 'latest']]) {
    await runSchism(context, argv)
    folders.add(realpathSync.native(join(context.folder, 'runs/latest')))
  }
  const histories = [...folders].map((folder) => readFileSync(join(folder, 'history.jsonl'), 'utf8'))
  if (histories.length < 3) throw new Error('a command has stored no run')
  if (new Set(histories).size > 1) throw new Error('the histories of one seed differ')
  const events = histories[0]!.trim().split('\n')
  if (!events.some((event) => event.includes('"ok"')) || !events.some((event) => event.includes('"kill"')))
    throw new Error('the history lacks an answer or a kill')
  return `3 identical histories of ${events.length} events`
}

const checkRestores = ({ trials }: Hunt): string => {
  const problem = trials.find(({ cost }) => cost?.snapshotProblem)?.cost?.snapshotProblem
  if (problem !== undefined) throw new Error(problem)
  const restored = trials.filter(({ cost }) => cost !== undefined && cost.restores > 0).length
  const note = `${restored} of ${trials.length} runs restored`
  if (restored === 0 || restored < MIN_RESTORED_SHARE * trials.length) throw new Error(`only ${note}`)
  return note
}

/** The bug shows only if the server stops while it saves its file. */
const hasCrash = ({ faults }: RunSummary): boolean => 'syscall:crash' in faults

const checkBug = async (runtime: string, context: Context): Promise<string> => {
  const hunt = await runSchism<Hunt>(context, ['hunt', ...select(runtime), ...HUNT])
  const found = hunt.trials.find(({ outcome }) => outcome === 'violation')
  if (hunt.outcome !== 'violation' || found === undefined) throw new Error(`the hunt of the bug is ${hunt.outcome}`)
  if (!hasCrash(found)) throw new Error(`the violation is not the planted one: ${found.says}`)
  if (!found.cost?.restores) throw new Error('the run with the violation has not continued from a snapshot')
  return `${hunt.results[0]!.anomalies[0]!.type} from a snapshot, ${checkRestores(hunt)}`
}

const checkFix = async (runtime: string, context: Context): Promise<string> => {
  const fixed = ['--env-file', join(FOLDER, 'fixed.env'), '--level', '1']
  const hunt = await runSchism<Hunt>(context, ['hunt', ...select(runtime), ...HUNT, ...fixed])
  if (hunt.outcome !== 'valid') throw new Error(`the hunt of the fixed server is ${hunt.outcome}`)
  const crashes = hunt.trials.filter((run) => hasCrash(run) && run.outcome === 'valid').length
  if (crashes === 0) throw new Error('the fixed server has had no crash')
  return `fixed: valid at level 1 with ${crashes} crashes, ${checkRestores(hunt)}`
}

const checkRuntime = async (runtime: string, context: Context): Promise<Outcome> => {
  const { exitCode, stdout, stderr } = await context.exec(['bash', join(FOLDER, 'build.sh'), runtime])
  if (exitCode !== 0) throw new Error(`cannot build the server: ${stderr.trim().split('\n').at(-1)}`)
  const notes = [stdout.trim()]
  for (const check of [checkReplay, checkBug, checkFix]) notes.push(await check(runtime, context))
  return { passed: true, note: notes.join('; ') }
}

export const runtimes: Part = {
  name: 'runtimes',
  // The budget of a hunt is a time.
  runsAlone: true,
  checks: RUNTIMES.map((name) => ({ name, run: (context) => checkRuntime(name, context) })),
}
