/**
 * `schism hunt`: plays many seeded runs until one violates the model, and minimizes that run. Reference systems are
 * simulated, all others run in containers.
 */

import chalk from 'chalk'
import { JUnitFile, junitOption, recordHunt } from '../ci/junit-file.ts'
import { monotonicMs } from '../clock.ts'
import { type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { describeCounts, describeCoverage, toJsonDocument } from '../hunt/coverage.ts'
import { type HuntResult, hunt } from '../hunt/hunt.ts'
import type { KeptRun } from '../hunt/keep.ts'
import { describeSize } from '../hunt/size.ts'
import { applyExpectation, type CommandResult } from '../judge/verdict-exit.ts'
import { describeShare } from '../judge/violation-share.ts'
import { type Arguments, type Command, valueOption } from './command.ts'
import { huntedSystem, huntOptions, withHunter } from './hunt-options.ts'
import { parseParameters, runOptions } from './run-options.ts'

const MOST_SEEDS = 2 ** 31

export const huntCommand: Command = {
  command: 'hunt [system]',
  describe: 'search for bugs: play many runs and minimize the first violation',
  positional: { system: huntedSystem },
  options: {
    ...huntOptions,
    seeds: valueOption('range of seeds, such as 1..1000; default: 1 and up'),
    all: { type: 'boolean', describe: 'continue after a violation, and count them' },
    ...runOptions({ expect: undefined }),
    budget: valueOption(
      'time limit for the hunt, and for each check; default: 60s, in containers 10m, in the vm 30m, with --seeds none',
    ),
    junit: junitOption,
  },
  examples: [
    ['hunt raft --bug RA3 --budget 60s', 'a stale read, minimized to a few operations and faults'],
    ['hunt raft --seeds 1..1000', 'a thousand runs of the correct build'],
    ['hunt raft --bug RA3 --keep findings', 'save it as a finding, as a regression test'],
    ['hunt etcd --faults partition,kill', 'ten minutes of runs in containers'],
  ],
  run: huntForBugs,
}

async function huntForBugs(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const seeds = parseSeeds(args.text('seeds'))
  const hasSeeds = seeds.to < MOST_SEEDS
  const checkMs = args.durationMs('budget')
  const { expect } = parseParameters(args, ['expect'])
  const limitMs = checkMs ?? (hasSeeds ? Number.POSITIVE_INFINITY : undefined)
  return withHunter(
    args,
    { command: 'hunt', limitMs, checkMs, hasSeeds, signal },
    async (opened) => {
      const { hunter, target, coordinator, budgetMs, printLine } = opened
      const junit = args.text('junit')
      const file = junit === undefined ? undefined : new JUnitFile(junit)
      let printedAt = monotonicMs()
      const hunted = await hunt({
        ...{ hunter, seeds, budgetMs, signal },
        until: args.flag('all') ? 'end' : 'violation',
        progress: (now) => {
          if (monotonicMs() - printedAt < 5000) return
          printedAt = monotonicMs()
          printLine(describeCounts(now))
        },
      })
      coordinator?.withdrawAfter(opened.shrinkMs)
      const { violation } = hunted
      const kept = violation && (await hunter.minimize(hunted, violation, opened.shrinkMs))
      const { code, message } = settleHunt(hunted, kept, { seeds, expect, signal })
      await file?.write([recordHunt(hunted, kept, { target, expect, code })], code)
      if (args.flag('json')) console.log(JSON.stringify(toJsonDocument(hunted, kept), null, 2))
      else {
        if (kept !== undefined) console.log(`${kept.reportText.text}\n`)
        printResults(hunted, kept)
        if (message !== undefined) console.log(message)
      }
      return code
    },
  )
}

/** Prints the size of the minimized run, if any, and the coverage of the hunt. */
const printResults = (hunted: HuntResult, kept: KeptRun | undefined): void => {
  if (kept !== undefined) {
    const { before, after } = kept.record
    console.log(`minimized: ${describeSize(before)} -> ${describeSize(after)}`)
    if (kept.repeated !== undefined)
      console.log(describeShare(kept.repeated, 'the minimized run showed the anomaly'))
    if (kept.finding !== undefined) console.log(`saved to ${kept.finding}`)
  }
  console.log(describeCounts(hunted))
  for (const line of describeCoverage(hunted)) console.log(line)
  const failed = hunted.trials.find(({ outcome }) => outcome === 'failed')
  if (failed !== undefined) console.log(chalk.yellow(`seed ${failed.seed} failed: ${failed.says}`))
}

interface Asked {
  readonly seeds: { readonly from: number; readonly to: number }
  readonly expect: string | undefined
  readonly signal: AbortSignal
}

/** A violation outranks everything, then an interrupt, then a failed run. */
const settleHunt = (
  { trials }: HuntResult,
  kept: KeptRun | undefined,
  { seeds, expect, signal }: Asked,
): CommandResult => {
  if (kept !== undefined) return applyExpectation(kept.verdict, expect)
  if (signal.aborted) return { code: exitCodes.interrupted }
  if (trials.some(({ outcome }) => outcome === 'failed')) return { code: exitCodes.environment }
  if (expect !== undefined)
    return { code: exitCodes.unknown, message: 'expected a violation, found none' }
  const wanted = seeds.to - seeds.from + 1
  if (seeds.to < MOST_SEEDS && trials.length < wanted) {
    const message = `ran ${trials.length} of ${wanted} seeds before the time limit (--budget)`
    return { code: exitCodes.unknown, message }
  }
  return { code: trials.length === 0 ? exitCodes.unknown : exitCodes.valid }
}

const parseSeeds = (text = `1..${MOST_SEEDS}`): { readonly from: number; readonly to: number } => {
  const [, from, to] = /^(\d+)(?:\.\.(\d+))?$/.exec(text) ?? []
  if (from === undefined)
    throw new UsageError(`--seeds ${text}: expected FROM..TO, such as 1..1000`)
  const seeds = { from: Number(from), to: Number(to ?? from) }
  if (seeds.to < seeds.from)
    throw new UsageError(`--seeds ${text}: the end is smaller than the start`)
  return seeds
}
