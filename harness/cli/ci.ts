/**
 * `schism ci`: runs the matrix of a configuration file within a time budget, and writes reports for users and CI
 * services.
 */

import { resolve } from 'node:path'
import { defined } from '../../results/defined.ts'
import { LARGEST_SEED } from '../../results/run-spec.ts'
import { loadCatalog } from '../catalog.ts'
import { makeCases } from '../ci/cases.ts'
import type { CiConfig } from '../ci/config.ts'
import { loadConfig } from '../ci/file.ts'
import { playMatrix } from '../ci/matrix.ts'
import { makeFolder, type OutputFormat, publishReports } from '../ci/reports.ts'
import { parseShard, selectShard } from '../ci/shard.ts'
import { missing } from '../cluster/docker/require-engine.ts'
import type { ExitCode } from '../errors.ts'
import { listCaseFiles } from '../queue/inputs.ts'
import { playCasesOn } from '../queue/remote.ts'
import { Progress } from '../run/progress.ts'
import { type Arguments, type Command, jsonOption, valueOption } from './command.ts'
import { queueOption, readQueueAddress, withQueueOption } from './queue-option.ts'

export const ciCommand: Command = {
  command: 'ci [config]',
  describe: 'run all tests of a configuration file and write reports for CI',
  positional: {
    config: { describe: 'configuration file; default: schism.config.{ts,mts,js,mjs,json}' },
  },
  options: {
    budget: valueOption(
      'time limit for all tests, such as 10m; if it is too short, a sample of the tests runs',
    ),
    unfinished: valueOption('result of tests that did not fit into the budget', {
      choices: ['unknown', 'pass'],
    }),
    shard: valueOption('run only this part of the tests: 1/3, 2/3, …'),
    jobs: valueOption(
      'tests to run in parallel; default: one per core in simulations, one with containers',
    ),
    retries: valueOption('retries after an infrastructure failure (default: 2)'),
    again: valueOption(
      'repeat each violation this many times to see how reliably it occurs (default: 3)',
    ),
    seed: valueOption('first seed of entries that give only a number of seeds (default: 1)'),
    cluster: valueOption(
      'where to run entries that do not say it: docker, sim, vm, or auto (Docker if available)',
      { choices: ['docker', 'sim', 'vm', 'auto'] },
    ),
    queue: queueOption,
    output: valueOption('folder for reports and runs', { default: 'results/ci' }),
    json: { ...jsonOption, conflicts: ['events', 'tap'] },
    events: {
      type: 'boolean',
      describe: 'print events while the tests run, one JSON object per line',
      conflicts: 'tap',
    },
    tap: { type: 'boolean', describe: 'print the results as TAP' },
  },
  examples: [
    ['ci', 'all tests of ./schism.config.ts'],
    ['ci gate.config.json --budget 10m', 'a gate for pull requests'],
    [
      'ci --shard 1/3 --output results/ci-1',
      'the first of three shards; "schism merge" combines them',
    ],
    ['ci --queue redis://queue.internal', 'on all machines that run "schism worker"'],
  ],
  run: runMatrix,
}

async function runMatrix(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const { path, config: written, resolvePath } = await loadConfig(args.text('config'))
  const config = { ...written, ...parseOverrides(args) }
  const part = args.text('shard')
  const shard = part === undefined ? undefined : parseShard(part)
  const catalog = await loadCatalog()
  // With an address, the workers' engines count, and not this machine's.
  const hasEngine = Boolean(readQueueAddress(args)) || (await missing()) === undefined
  const cases = await makeCases({
    ...{ source: path, config, catalog, hasEngine, resolvePath },
    warn: (line) => console.error(`schism: ${line}`),
  })
  const folder = resolve(args.text('output')!)
  makeFolder(folder)
  const how = parseOutputFormat(args)
  const chosen = shard === undefined ? cases : selectShard(cases, shard)
  const quiet = args.flag('quiet') || how !== 'text' ? 'quiet' : 'loud'
  const progress = new Progress(quiet)
  const describeSession = () => ({
    title: `schism ci ${path}`,
    clusters: [...new Set(chosen.map(({ cluster }) => cluster))],
    files: chosen.flatMap(listCaseFiles),
    jobs: config.jobs,
    printLine: (line: string) => progress.printLine(line),
  })
  const record = await withQueueOption(args, describeSession, (coordinator) =>
    playMatrix({
      ...{ source: path, config, cases: chosen, matrix: cases.length, folder, quiet, signal },
      ...(shard === undefined ? {} : { shard }),
      remote: coordinator && playCasesOn(coordinator),
      print: how === 'events' ? (line) => console.log(line) : () => {},
    }),
  )
  return publishReports(record, folder, how, process.env)
}

/** Options that override the configuration. */
const parseOverrides = (args: Arguments): Partial<CiConfig> => {
  const given = {
    budget: args.durationMs('budget'),
    unfinished: args.text('unfinished'),
    jobs: args.whole('jobs', 1, 256),
    retries: args.whole('retries', 0, 20),
    again: args.whole('again', 0, 1000),
    seed: args.whole('seed', 0, LARGEST_SEED),
    cluster: args.text('cluster'),
  }
  return defined(given) as Partial<CiConfig>
}

const parseOutputFormat = (args: Arguments): OutputFormat =>
  (['json', 'events', 'tap'] as const).find((name) => args.flag(name)) ?? 'text'
