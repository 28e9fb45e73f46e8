/**
 * `schism hunt`: executes many seeded runs until one breaks the promise, and minimizes that run. Reference systems are
 * simulated, and all others run on virtual time, or in containers where that does not work.
 */

import type { CaseRecord } from '../../results/ci/record.ts'
import { quote } from '../../results/command-line.ts'
import { omitUndefined } from '../../results/defined.ts'
import { formatParameters, parameterNames } from '../../results/run-parameters.ts'
import { formatSystem } from '../../results/user-system.ts'
import { deriveOutcomeFields, recordCase } from '../commands/ci/case-record.ts'
import { JUnitFile } from '../commands/ci/junit-file.ts'
import { describeHuntReport, executeHunt, type HuntReport } from '../commands/hunt.ts'
import { minimizedRunToJson } from '../commands/minimized.ts'
import { formatPlugIns } from '../run/own-files.ts'
import { coverageToJson, describeCounts } from '../search/hunt/coverage.ts'
import type { Hunt } from '../search/hunt/draw.ts'
import { type Arguments, defineCommand, printJson, splitLists } from './command.ts'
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
  seed: '1; with --all, the next one of the campaign',
}

const options = {
  ...systemOptions,
  ...plugInOptions,
  ...planOption,
  ...minimizeOptions,
  runs: { ...runsOption, min: 0 },
  'without-faults': {
    type: 'text',
    repeats: 'option',
    summary: 'in place of --faults: draw all faults but these, which the system need not survive',
    group: 'search',
  },
  budget: {
    ...budgetOption,
    usually: '60s; on virtual time and for programs 5m, in containers 10m; none if the number of runs is given',
  },
  ...executionOptions,
  ...storeOption,
  seeds: seedsOption,
  all: {
    type: 'flag',
    summary: 'go on after a violation, group them by cause, and notice when a cause of an earlier hunt is fixed',
    group: 'search',
  },
  campaign: {
    type: 'text',
    summary: 'like --all, but keep the causes under this name',
    usually: 'that of the system',
    group: 'search',
  },
  ...junitOption,
} as const

export const huntCommand = defineCommand({
  positional: systemArgument,
  parameters: huntParameters,
  options,
  common: ['budget', 'faults', 'workload', 'backend', 'seed', 'jobs', 'all', 'keep', 'compose', 'program'],
  examples: [
    ['hunt raft --option bug=RA3 --budget 60s', 'a stale read, minimized to a few operations and faults'],
    ['hunt raft --seeds 1..1000', 'a thousand runs of the correct build'],
    ['hunt raft --option bug=RA3 --keep findings', 'save it as a finding, as a regression test'],
    ['hunt etcd --all --queue redis://queue.internal --budget 8h', 'a night on all workers'],
    ['hunt dbos', 'a fault at each distinct request, then random runs, all on virtual time'],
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
      all: args.all,
      campaign: args.campaign,
      keep: args.keep,
      onStart,
      budgetMs: args.budget,
      shrinkMs: args.shrink,
      shrinkRuns: args['shrink-runs'],
      withoutFaults: splitLists(args['without-faults']),
    }
    const hunted = await executeHunt(request, createContext(args, resolveStore(args), signal))
    await junit?.write([recordHunt(hunted, formatHuntCommand(hunted.hunt, args))])
    if (args.json) printDocument(hunted)
    else console.log(describeHuntReport(hunted))
    return [hunted.summary]
  },
})

const printDocument = ({ coverage, summary, minimized, campaign }: HuntReport): void =>
  printJson({
    outcome: summary.outcome,
    reasons: summary.reasons,
    tookMs: Math.round(coverage.tookMs),
    ...(minimized && minimizedRunToJson(minimized)),
    ...(campaign && { campaign: campaign.record }),
    coverage: coverageToJson(coverage),
    trials: coverage.runs.toSorted((a, b) => a.seed - b.seed),
  })

/**
 * The command that repeats a hunt. The system and its options come from `hunt`, because the command line may contain
 * secrets.
 */
const formatHuntCommand = (hunt: Hunt, args: Arguments<typeof options>): string => {
  const { parameters, plan, seeds, runs, campaign } = args
  const budget = args.budget && `${args.budget / 1000}s`
  const search = Object.entries(omitUndefined({ plan, seeds, runs, budget, campaign }))
  const words = [
    ...formatSystem(hunt.userSystem ?? hunt.system),
    ...formatPlugIns(hunt.plugIns),
    ...formatParameters(parameters),
    ...(parameters.faults?.length === 0 ? ['--faults', 'none'] : []),
    ...Object.entries(hunt.options).flatMap(([name, value]) => ['--option', `${name}=${value}`]),
    ...search.flatMap(([name, value]) => [`--${name}`, String(value)]),
    ...(hunt.withoutFaults ? ['--without-faults', hunt.withoutFaults.join()] : []),
    ...(args.all ? ['--all'] : []),
  ]
  return `npx schism hunt ${words.map(quote).join(' ')}`
}

/** Describes a hunt as one test case: its minimized run, or the totals of all runs. */
const recordHunt = ({ hunt, coverage, summary, minimized }: HuntReport, place: string): CaseRecord => {
  const name = `hunt ${hunt.system}`
  const { tookMs, runs } = coverage
  if (minimized !== undefined) {
    const { run } = minimized
    const one = { name, place, run, faults: run.faults.join(',') || 'none' }
    return recordCase(one, { ...minimized, tookMs }, undefined, summary)
  }
  return {
    name,
    place,
    command: place,
    system: hunt.system,
    workload: hunt.workload ?? 'any',
    faults: hunt.faults?.join(',') ?? 'any',
    backend: hunt.backend,
    seed: runs[0]?.seed ?? 0,
    ...deriveOutcomeFields(summary),
    says: summary.reasons[0]?.message ?? describeCounts(coverage),
    ...omitUndefined({ expected: summary.expected }),
    tookMs,
    retried: [],
    environment: {},
  }
}
