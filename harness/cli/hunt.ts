/**
 * `schism hunt`: executes many seeded runs until one breaks the promise, and minimizes that run. Reference systems are
 * simulated, all others run in containers.
 */

import chalk from 'chalk'
import { quote } from 'shlex'
import type { CaseRecord } from '../../results/ci/record.ts'
import { defined } from '../../results/defined.ts'
import { formatParameters } from '../../results/run-parameters.ts'
import { formatSystem } from '../../results/user-system.ts'
import { conclusionFields, recordCase } from '../ci/case-record.ts'
import { JUnitFile } from '../ci/junit-file.ts'
import { classifyError } from '../classify-error.ts'
import { monotonicMs } from '../clock.ts'
import { messageOf, UsageError } from '../errors.ts'
import { chooseBySeed, chooseGuided } from '../hunt/choosers.ts'
import { coverageDocument, describeCounts, describeCoverage } from '../hunt/coverage.ts'
import type { Hunt } from '../hunt/draw.ts'
import { type HuntResult, runHunt } from '../hunt/hunt.ts'
import type { Minimized } from '../minimize/minimize.ts'
import { formatPlugIns } from '../run/own-files.ts'
import { type Arguments, defineCommand, printJson, warn } from './command.ts'
import { huntOptions, huntParameters, withHunt } from './hunt-options.ts'
import { describeMinimized, minimizedDocument } from './minimized.ts'
import { junitOption, parseSeeds, seedsOption } from './shared-options.ts'
import { systemArgument } from './system-options.ts'

const PROGRESS_MS = 5000

const options = {
  ...huntOptions,
  seeds: seedsOption,
  all: { type: 'flag', summary: 'continue after a violation, and count them', group: 'search' },
  ...junitOption,
} as const

export const huntCommand = defineCommand({
  positional: systemArgument,
  parameters: huntParameters,
  options,
  examples: [
    ['hunt raft --bug RA3 --budget 60s', 'a stale read, minimized to a few operations and faults'],
    ['hunt raft --seeds 1..1000', 'a thousand runs of the correct build'],
    ['hunt raft --bug RA3 --keep findings', 'save it as a finding, as a regression test'],
    ['hunt etcd --faults partition,kill', 'ten minutes of runs in containers'],
  ],
  async run(args, signal) {
    const seeds = args.seeds === undefined ? undefined : parseSeeds(args.seeds)
    const { seed = 1, expect } = args.parameters
    if (seeds && (args.runs ?? args.parameters.seed) !== undefined)
      throw new UsageError(`--seeds: cannot be combined with --${args.runs ? 'runs' : 'seed'}`)
    const maxRuns = seeds?.count ?? args.runs
    return withHunt(args, { command: 'hunt', maxRuns, signal }, async (opened) => {
      const { hunt, catalog, queue, shrinkMs, printLine } = opened
      const junit = args.junit === undefined ? undefined : new JUnitFile(args.junit)
      let printedAt = monotonicMs()
      const hunted = await runHunt({
        ...opened,
        chooser: seeds
          ? chooseBySeed(hunt, seeds.first, catalog)
          : chooseGuided(hunt, seed, catalog),
        until: args.all ? 'end' : 'violation',
        expect,
        onProgress: (coverage) => {
          if (monotonicMs() - printedAt < PROGRESS_MS) return
          printedAt = monotonicMs()
          printLine(describeCounts(coverage))
        },
      })
      const { coverage, violation, summary } = hunted
      const effort = { runs: coverage.runs.length, tookMs: coverage.tookMs }
      queue?.withdrawAfter(shrinkMs)
      // The violation counts, also if its minimized run cannot be stored.
      const minimized =
        violation &&
        (await opened.minimize(violation, effort, shrinkMs).catch((error: unknown) => {
          if (classifyError(error).code === 'bug') throw error
          warn(
            `seed ${violation.run.seed} shows ${violation.anomaly.summary}, but ${messageOf(error)}`,
          )
          return undefined
        }))
      await junit?.write([recordHunt(hunt, formatHuntCommand(hunt, args), hunted, minimized)])
      if (args.json) printDocument(hunted, minimized)
      else printResults(hunted, minimized)
      return [summary]
    })
  },
})

const printDocument = ({ coverage, summary }: HuntResult, minimized: Minimized | undefined): void =>
  printJson({
    outcome: summary.outcome,
    reasons: summary.reasons,
    tookMs: Math.round(coverage.tookMs),
    ...(minimized && minimizedDocument(minimized)),
    coverage: coverageDocument(coverage),
    trials: coverage.runs.toSorted((a, b) => a.seed - b.seed),
  })

/** Prints the minimized run, if any, the coverage of the hunt, and why it is not valid. */
const printResults = (
  { coverage, summary }: HuntResult,
  minimized: Minimized | undefined,
): void => {
  if (minimized !== undefined) console.log(describeMinimized(minimized))
  console.log([describeCounts(coverage), ...describeCoverage(coverage)].join('\n'))
  for (const { code, message } of summary.reasons)
    if (code !== 'not-reproduced') console.log(chalk.yellow(message))
  if (summary.expected !== undefined) console.log(summary.expected)
}

/** The command that repeats a hunt. The system and its options come from `hunt`, because the command line may contain secrets. */
const formatHuntCommand = (hunt: Hunt, args: Arguments<typeof options>): string => {
  const { parameters, plan, seeds, runs } = args
  const budget = args.budget && `${args.budget / 1000}s`
  const search = Object.entries(defined({ plan, seeds, runs, budget }))
  const words = [
    ...formatSystem(hunt.userSystem ?? hunt.system),
    ...formatPlugIns(hunt.plugIns),
    ...formatParameters(parameters),
    ...(parameters.faults?.length === 0 ? ['--faults', 'none'] : []),
    ...Object.entries(hunt.options).flatMap(([name, value]) => ['--option', `${name}=${value}`]),
    ...search.flatMap(([name, value]) => [`--${name}`, String(value)]),
    ...(args.all ? ['--all'] : []),
  ]
  return `npx schism hunt ${words.map(quote).join(' ')}`
}

/** Describes a hunt as one test case: its minimized run, or the totals of all runs. */
const recordHunt = (
  hunt: Hunt,
  place: string,
  { coverage, summary }: HuntResult,
  minimized: Minimized | undefined,
): CaseRecord => {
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
    cluster: hunt.cluster,
    seed: runs[0]?.seed ?? 0,
    ...conclusionFields(summary),
    says: summary.reasons[0]?.message ?? describeCounts(coverage),
    ...defined({ expected: summary.expected }),
    tookMs,
    retried: [],
    environment: {},
  }
}
