/** `schism test`: runs a test on a cluster, checks the history and prints the report. */

import { resolve } from 'node:path'
import { defined } from '../../results/defined.ts'
import { JUnitFile, junitOption, recordRun } from '../ci/junit-file.ts'
import { missing } from '../cluster/docker/require-engine.ts'
import { type ExitCode, UsageError } from '../errors.ts'
import { combineVerdicts } from '../judge/verdict-exit.ts'
import { countViolations, describeShare } from '../judge/violation-share.ts'
import { planRun } from '../run/plan.ts'
import { Progress } from '../run/progress.ts'
import { makeRequest, type TestRequest } from '../run/request.ts'
import { type RunResult, runTest } from '../run/run.ts'
import { canSimulate, createEnvironment, type ResolvedSystem } from '../user-systems/resolve.ts'
import {
  type Arguments,
  budgetOptions,
  type Command,
  parseBudget,
  parseOptionValues,
  printJson,
  storeOption,
  valueOption,
} from './command.ts'
import { parseParameters, runOptions } from './run-options.ts'
import { loadSystem, systemOptions } from './system-options.ts'

export const testCommand: Command = {
  command: 'test [system]',
  describe: 'run clients against a replicated system, inject faults, and check the history',
  positional: {
    system: { describe: 'system (see "schism list"), or a file such as ./my-system.ts' },
  },
  options: {
    ...systemOptions,
    ...runOptions(),
    plan: valueOption(
      'repeat a finding (plan.json), or the faults of another run (run.json, executed.json)',
    ),
    repeat: valueOption('run N consecutive seeds and report how many violate the model'),
    bug: valueOption('seeded bug to build in; short for --option bug='),
    option: valueOption('name=value: option of the system or the workload (see "schism list")', {
      array: true,
      alias: 'o',
    }),
    store: storeOption,
    ...budgetOptions,
    junit: junitOption,
  },
  examples: [
    ['test redis-sentinel --workload set --faults partition', 'acknowledged writes are lost'],
    ['test etcd --workload register --faults partition,kill,pause', 'stays linearizable'],
    ['test etcd --template isolate-leader-then-heal:for=5', 'a named fault schedule'],
    ['test etcd -o reads=serializable --promise linearizable --faults partition', 'stale reads'],
    [
      'test raft --plan corpus/findings/raft/RA3/plan.json --repeat 5',
      'a finding from the simulation, five times in containers',
    ],
    [
      'test --compose docker-compose.yml --service redis --client redis --faults kill',
      'your own services, without code ("schism init compose" writes an example)',
    ],
    [
      'test --program ./my-node --workload broadcast --nodes 5 --faults partition',
      'a Maelstrom program ("schism init program" writes one)',
    ],
    [
      'test --hosts a:5432,b:5432 --client postgres --workload list-append',
      'servers that already run',
    ],
    [
      'test ./my-system.ts --faults partition',
      'your own system ("schism init system" writes an example)',
    ],
  ],
  run: runTests,
}

async function runTests(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const found = await loadSystem(args)
  const { catalog } = found
  const asked = parseRequest(args, found)
  const progress = new Progress(args.flag('quiet') || args.flag('json') ? 'quiet' : 'loud')
  for (const remark of found.remarks) progress.printLine(remark)
  const cluster = await chooseCluster(args, found)
  const request: TestRequest = cluster === 'sim' ? { ...asked, cluster } : asked
  const junit = args.text('junit')
  const file = junit === undefined ? undefined : new JUnitFile(junit)
  const times = args.whole('repeat', 1, 1000) ?? 1
  const runs = Array.from({ length: times }, (_, nth) =>
    planRun({ ...request, seed: request.seed + nth }, catalog),
  )
  const results: RunResult[] = []
  for (const run of runs) {
    if (signal.aborted && results.length > 0) break
    progress.printLine(`seed ${run.seed}`)
    results.push(
      await runTest({
        run,
        catalog,
        environment: await createEnvironment(found, run),
        store: resolve(args.text('store')!),
        budget: parseBudget(args),
        progress,
        signal,
      }),
    )
  }
  return printResults(results, args, { expect: request.expect, file })
}

/** Prints the report of one run. For several runs, prints the worst and the number of violations. */
const printResults = async (
  results: readonly RunResult[],
  args: Arguments,
  { expect, file }: { readonly expect: string | undefined; readonly file: JUnitFile | undefined },
): Promise<ExitCode> => {
  const verdicts = results.map(({ verdict }) => verdict)
  const { code, message } = combineVerdicts(verdicts, expect)
  const cases = results.map((one) => recordRun(one, expect, code))
  await file?.write(cases, code)
  const repeated = results.length === 1 ? undefined : countViolations(verdicts)
  const worst = Math.max(
    0,
    verdicts.findIndex(({ outcome }) => outcome === 'violation'),
  )
  if (args.flag('json')) {
    printJson({ folder: results[worst]!.folder, results: verdicts, repeated })
  } else {
    console.log(results[worst]!.reportText.text)
    if (repeated !== undefined) console.log(`\n${describeShare(repeated)}`)
    if (message !== undefined) console.log(message)
  }
  return code
}

/**
 * Chooses the cluster: the one requested, otherwise containers if an engine is available, otherwise the simulation if
 * possible.
 */
const chooseCluster = async (
  args: Arguments,
  system: ResolvedSystem,
): Promise<'docker' | 'sim'> => {
  const asked = args.text('cluster')
  const can = canSimulate(system, asked === 'sim' ? '--cluster sim' : undefined)
  if (asked === 'sim') return 'sim'
  return asked === undefined && can && (await missing()) !== undefined ? 'sim' : 'docker'
}

const parseRequest = (args: Arguments, system: ResolvedSystem): TestRequest => {
  const given = parseParameters(args)
  if (given.image !== undefined && args.texts('compose').length > 0)
    throw new UsageError(
      `--image ${given.image}: cannot be combined with --compose, because the compose file sets the images`,
    )
  const astray = ['image', 'version', 'cluster'].find(
    (name) => ![undefined, system.system.version].includes(args.text(name)),
  )
  if (system.cluster !== undefined && astray !== undefined)
    throw new UsageError(`--${astray}: cannot be combined with ${system.words[0]}`)
  return makeRequest({
    system,
    parameters: given,
    options: { ...parseOptionValues(args.texts('option')), ...defined({ bug: args.text('bug') }) },
    planFile: args.text('plan'),
    warn: (line) => console.error(`schism: ${line}`),
  })
}
