/**
 * `schism hunt`: executes many seeded runs until one breaks the promise, and minimizes that run. Reference systems are
 * simulated, and all others run on virtual time, or in containers where that does not work.
 */

import { parameterNames } from '../../results/contracts/run-parameters.ts'
import { isQuick } from '../backends/index.ts'
import { recordHunt } from '../commands/ci/hunt-case.ts'
import { JUnitFile } from '../commands/ci/junit-file.ts'
import { describeHuntReport, executeHunt, type HuntReport } from '../commands/hunt.ts'
import { minimizedRunToJson } from '../commands/minimized.ts'
import { formatBriefly } from '../judge/report.ts'
import type { HuntLevel } from '../search/hunt/least.ts'
import { coverageToJson } from '../search/loop/coverage.ts'
import type { Violation } from '../search/minimize/violation.ts'
import { defineCommand, printJson, printText, splitLists } from './command.ts'
import { createContext, executionOptions } from './execution.ts'
import {
  budgetOption,
  junitOption,
  minimizeOptions,
  planOption,
  plugInOptions,
  resolveStore,
  runsOption,
  seedsOption,
  storeOption,
} from './shared-options.ts'
import { parseSystemRequest, systemArgument, systemOptions } from './system-options.ts'

const DRAWN = 'random for each run'

/** The run parameters of a hunt, with the help text for each default that differs from `schism test`. */
const huntParameters = {
  ...Object.fromEntries(parameterNames.map((name) => [name, undefined])),
  workload: DRAWN,
  faults: DRAWN,
  nodes: DRAWN,
  rate: DRAWN,
  concurrency: DRAWN,
  placement: DRAWN,
  faultIntervalS: DRAWN,
  backend: 'sim for reference systems, otherwise virtual-time, or docker where that does not work',
  timeLimitS: '10s in the simulation; otherwise 20s, or more if failovers are slow',
  quietTimeS: 'a few seconds, which are added to the time limit',
  operationTimeoutMs: '2s',
  seed: 'the last such hunt goes on',
}

const options = {
  ...systemOptions,
  ...plugInOptions,
  ...planOption,
  ...minimizeOptions,
  runs: { ...runsOption, summary: 'number of runs; on virtual time, most of them are small' },
  level: {
    type: 'integer',
    min: 0,
    max: 3,
    summary:
      'end with this level: 0 each link, service and usual fault, 1 basic faults, 2 all single faults, 3 second faults',
    group: 'search',
  },
  'without-faults': {
    type: 'text',
    repeats: 'option',
    summary: 'in place of --faults: draw all faults but these, which the system need not survive',
    group: 'search',
  },
  budget: {
    ...budgetOption,
    usually:
      '60s; on virtual time and for programs 5m, in containers 10m; longer if the least search needs it; none with --runs or --level',
  },
  ...executionOptions,
  ...storeOption,
  seeds: seedsOption,
  all: {
    type: 'flag',
    summary: 'go on after a violation, and report each cause once',
    group: 'search',
  },
  ...junitOption,
} as const

export const huntCommand = defineCommand({
  positional: systemArgument,
  parameters: huntParameters,
  options,
  common: ['budget', 'level', 'faults', 'workload', 'backend', 'seed', 'all', 'keep', 'compose', 'program'],
  examples: [
    ['hunt raft --option bug=RA3 --budget 60s', 'a stale read, minimized to a few operations and faults'],
    ['hunt raft --seeds 1..1000', 'a thousand runs of the correct build'],
    ['hunt raft --option bug=RA3 --keep findings', 'save it as a finding, as a regression test'],
    ['hunt etcd --all --queue redis://queue.internal --budget 8h', 'a night on all workers'],
    ['hunt dbos', 'a fault at each distinct request, and random runs, all on virtual time'],
  ],
  async run(args, signal) {
    let junit: JUnitFile | undefined
    const onStart = (): void => {
      if (args.junit !== undefined) junit = new JUnitFile(args.junit)
    }
    const request = {
      ...parseSystemRequest(args),
      runs: args.runs,
      seeds: args.seeds,
      level: args.level as HuntLevel | undefined,
      remembers: true,
      all: args.all,
      keep: args.keep,
      onStart,
      budgetMs: args.budget,
      shrinkMs: args.shrink,
      shrinkRuns: args['shrink-runs'],
      withoutFaults: splitLists(args['without-faults']),
    }
    const context = createContext(args, resolveStore(args), signal)
    // Unless it is simulated, minimizing takes longer than many hunts, and must not keep the violation waiting.
    const onMinimize = ({ run, result: { report } }: Violation): void => {
      if (report?.screen && !isQuick(run.backend) && request.shrinkRuns !== 0)
        context.progress.printText(formatBriefly(report))
    }
    const hunted = await executeHunt(request, { ...context, onMinimize }).finally(() => context.progress.stop())
    await junit?.write([recordHunt(request, hunted)])
    if (args.json) printDocument(hunted)
    else printText(describeHuntReport(hunted, !args.verbose))
    return [hunted.summary]
  },
})

const printDocument = ({ coverage, summary, minimized, campaign, page }: HuntReport): void =>
  printJson({
    outcome: summary.outcome,
    reasons: summary.reasons,
    excuses: summary.excuses,
    tookMs: Math.round(coverage.tookMs),
    ...(minimized && minimizedRunToJson(minimized)),
    ...(campaign && { campaign: { findings: [...campaign.findings.keys()] } }),
    page,
    coverage: coverageToJson(coverage),
    // Several strategies share seeds, so their runs stay in the order of their ends.
    trials:
      coverage.search.strategies.filter(({ runs }) => runs > 0).length > 1
        ? coverage.runs
        : coverage.runs.toSorted((a, b) => a.seed - b.seed),
  })
