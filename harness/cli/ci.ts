/**
 * `schism ci`: runs the matrix of a configuration file within a time budget, and writes reports for users and CI
 * services.
 */

import { join, resolve } from 'node:path'
import { ciFiles } from '../../results/ci/record.ts'
import { runParameters } from '../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../results/defined.ts'
import { loadCatalog } from '../base/catalog.ts'
import { makeCases } from '../commands/ci/cases.ts'
import { withHuntLimit } from '../commands/ci/config.ts'
import { loadConfig } from '../commands/ci/file.ts'
import { type MatrixOptions, runMatrix } from '../commands/ci/matrix.ts'
import { publishReports } from '../commands/ci/reports.ts'
import { parseShard, selectShard } from '../commands/ci/shard.ts'
import { UnfinishedReports } from '../commands/ci/unfinished.ts'
import { hasContainerEngine, withExecutors } from '../commands/execution.ts'
import { executeHunt } from '../commands/hunt.ts'
import { Progress } from '../run/progress.ts'
import { defineCommand, warn } from './command.ts'
import { createContext, executionOptions } from './execution.ts'
import { reportOptions } from './merge.ts'
import { budgetOption, resolveQueueAddress } from './shared-options.ts'

export const ciCommand = defineCommand({
  positional: {
    config: {
      type: 'text',
      summary: 'configuration file or test file',
      usually: 'schism.config.{ts,mts,js,mjs,json}, or else each *.schism.js or .ts',
    },
  },
  options: {
    budget: { ...budgetOption, usually: 'none; tests that do not fit are unknown' },
    hunt: {
      type: 'text',
      summary: 'how far each hunt goes: a time, or level-1, level-2 or level-3',
      usually: 'level-1',
    },
    shard: { type: 'text', summary: 'run only this part of the tests and hunts: 1/3, 2/3, …' },
    seed: { ...runParameters.seed, usually: '1' },
    backend: {
      ...runParameters.backend,
      choices: [...runParameters.backend.choices, 'auto'],
      summary: 'where to run entries that do not say it; auto: docker if an engine answers',
      usually: 'auto',
    },
    ...executionOptions,
    ...reportOptions,
  },
  common: ['hunt', 'budget', 'shard', 'jobs', 'seed', 'backend', 'output'],
  examples: [
    ['ci', 'check the findings and hunt the first level, or run ./schism.config.ts'],
    ['ci --hunt 2h', 'a nightly job, which continues where the last one has stopped'],
    ['ci gate.config.json --budget 10m', 'a gate for pull requests'],
    ['ci --shard 1/3 --output results/runs/ci-1', 'the first of three shards; "schism merge" combines them'],
    ['ci --queue redis://queue.internal', 'on all machines that run "schism worker"'],
  ],
  async run(args, signal) {
    const folder = resolve(args.output)
    const reports = new UnfinishedReports(folder, args.config ?? '')
    const { path: source, config: written, ...places } = await loadConfig(args.config)
    const { budget, jobs, seed, backend } = args
    const config = { ...withHuntLimit(written, args.hunt), ...omitUndefined({ budget, jobs, seed, backend }) }
    const shard = args.shard === undefined ? undefined : parseShard(args.shard)
    const catalog = await loadCatalog(undefined, ['systems', 'protocols'])
    const hasEngine = await hasContainerEngine(resolveQueueAddress(args))
    const all = await makeCases({ source, config, catalog, hasEngine, ...places, shards: shard?.of, warn, signal })
    const cases = shard === undefined ? all : selectShard(all, shard)
    const progress = new Progress(args.quiet || args.json ? 'quiet' : 'loud')
    const store = join(folder, ciFiles.runs)
    const context = createContext({ ...args, jobs: config.jobs }, store, signal, progress)
    const session = { title: `schism ci ${source}`, runs: cases.map(({ run }) => run) }
    const keep = join(folder, ciFiles.findings)
    // The status line belongs to the whole matrix.
    const { progress: _, ...shared } = context
    const hunt: MatrixOptions['hunt'] = (request, end) =>
      executeHunt({ ...request, ...(request.all && { keep }) }, { ...shared, signal: end })
    const record = await withExecutors(context, session, ({ executor }) =>
      runMatrix({ source, config, all, cases, shard, folder, reports, executor, hunt, progress, signal }),
    )
    return publishReports(record, folder, args.json === true, process.env)
  },
})
