/**
 * `schism reproduce`: shows known bugs of real systems. Each is played on a version that has it and, with the same seeds, on one
 * that does not.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import chalk from 'chalk'
import { execa } from 'execa'
import { split } from 'shlex'
import { resolveRun } from '../../results/archive/resolve.ts'
import {
  describeControl,
  type KnownBug,
  type PlayedVersion,
  readKnownBugs,
} from '../../results/known-bug.ts'
import type { VerdictRecord } from '../../results/run.ts'
import { files } from '../../results/store.ts'
import { suggestion } from '../catalog.ts'
import { wallTime } from '../clock.ts'
import { requireEngine } from '../cluster/docker/require-engine.ts'
import { type ExitCode, exitCodes, failuresOf, UsageError } from '../errors.ts'
import { pathInPackage } from '../version.ts'
import { type Arguments, type Command, printJson, valueOption } from './command.ts'
import { shrinkOptions, shrinkRun } from './shrink.ts'

export const reproduceCommand: Command = {
  command: 'reproduce [bug..]',
  describe:
    "find a run's violation again in the deterministic machine, or show known bugs of real systems",
  positional: {
    bug: {
      describe:
        'one run (ID, latest or folder), or bugs by name (docs/known-bugs.md); default: all bugs',
    },
  },
  options: {
    runs: valueOption('runs of each version', { default: '1' }),
    save: { type: 'boolean', describe: 'keep the result beside the bug' },
    ...shrinkOptions,
  },
  examples: [
    ['reproduce latest', 'a violation in containers becomes a small finding that replays exactly'],
    ['reproduce valkey-torn-log', 'acknowledged writes are lost after a power failure'],
  ],
  run: reproduce,
}

const folder = pathInPackage('corpus/known-bugs')

async function reproduce(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const known = readKnownBugs(folder)
  const names = args.texts('bug').length === 0 ? [...known.keys()] : args.texts('bug')
  const [first = ''] = names
  const isRun =
    /^(latest$|\d{8}T)|\//.test(first) ||
    failuresOf(() => resolveRun(args.text('store')!, first)).length === 0
  if (names.length === 1 && !known.has(first) && isRun) return shrinkRun(first, args, signal)
  for (const name of names)
    if (!known.has(name))
      throw new UsageError(
        `unknown bug ${JSON.stringify(name)}${suggestion(name, [...known.keys()])}`,
      )
  const runs = args.whole('runs', 1, 1000)!
  await requireEngine()
  printProgress(
    args,
    'The first run of a version builds its image, which takes one or two minutes.',
  )
  const results: object[] = []
  let isRight = true
  for (const name of names) {
    const bug = known.get(name)!
    const play = (version: string, options = '') =>
      playVersion(name, bug, version, { options, runs, args, signal })
    const affected = await play(bug.affected)
    const control = await play(bug.control, bug.workaround)
    if (signal.aborted) return exitCodes.interrupted
    const isShown = affected.violations > 0 && control.violations === 0 && !control.problem
    isRight &&= isShown
    results.push({ name, affected, control, isShown })
    if (!args.flag('json')) print(name, bug, affected, control)
    if (args.flag('save') && isShown) save(name, bug, affected, control)
  }
  if (args.flag('json')) printJson({ results })
  return isRight ? exitCodes.valid : exitCodes.unknown
}

const playVersion = async (
  name: string,
  { system, command, anomaly, schedule }: KnownBug,
  version: string,
  {
    options,
    runs,
    args,
    signal,
  }: {
    readonly options: string
    readonly runs: number
    readonly args: Arguments
    readonly signal: AbortSignal
  },
): Promise<PlayedVersion> => {
  const plan = schedule === undefined ? [] : ['--plan', join(folder, `${name}.json`)]
  const found: { readonly s: number; readonly summary: string }[] = []
  let problem: string | undefined
  for (let seed = 1; seed <= runs && !signal.aborted; seed++) {
    printProgress(args, `${name}: ${system} ${version}, run ${seed} of ${runs}`)
    const more = ['--version', version, '--seed', String(seed), '--store', args.text('store')!]
    const { stdout, stderr } = await execa(
      process.execPath,
      [
        process.argv[1]!,
        'test',
        system,
        ...split(`${command} ${options}`),
        ...plan,
        ...more,
        '--json',
      ],
      { reject: false, cancelSignal: signal, forceKillAfterDelay: 30_000 },
    )
    const { folder: run, results } = JSON.parse(stdout || '{}') as {
      readonly folder?: string
      readonly results?: readonly VerdictRecord[]
    }
    const [verdict] = results ?? []
    const shown = verdict?.anomalies.find(({ type }) => type === anomaly)
    if (shown !== undefined) found.push({ s: endOf(run!, shown.ops), summary: shown.summary })
    else if (verdict?.outcome !== 'valid') problem = problemOf(verdict, stderr)
    if (run !== undefined) printProgress(args, `  report: ${join(run, files.report)}`)
  }
  const times = found.map(({ s }) => s).toSorted((a, b) => a - b)
  return {
    runs,
    violations: found.length,
    ...(found.length === 0
      ? {}
      : { foundS: times[Math.floor(times.length / 2)]!, summary: found[0]!.summary }),
    ...(problem === undefined ? {} : { problem }),
  }
}

const printProgress = (args: Arguments, line: string): void => {
  if (!args.flag('quiet') && !args.flag('json')) console.error(chalk.dim(line))
}

/** Why a run says nothing about the bug: it failed, is undecided, or shows something else. */
const problemOf = (verdict: VerdictRecord | undefined, stderr: string): string => {
  if (verdict === undefined) return stderr.split('\n').at(-1) || 'the run did not start'
  const [other] = verdict.anomalies
  return (
    verdict.problems[0] ??
    (other === undefined ? (verdict.reason ?? verdict.outcome) : `found ${other.type} instead`)
  )
}

/** When the last operation of a proof was invoked, s. */
const endOf = (run: string, ops: readonly number[]): number => {
  const lines = readFileSync(join(run, files.history), 'utf8').split('\n')
  const { time } = JSON.parse(lines[Math.max(...ops)]!) as { readonly time: number }
  return Math.round(time / 1e8) / 10
}

const print = (
  name: string,
  bug: KnownBug,
  affected: PlayedVersion,
  control: PlayedVersion,
): void => {
  const share = ({ runs, violations, problem }: PlayedVersion): string =>
    `${violations} of ${runs} runs show it${problem === undefined ? '' : ` (${problem})`}`
  console.log(chalk.bold(name), bug.title)
  const after = affected.foundS === undefined ? '' : `, after ${affected.foundS} s`
  console.log(`  ${bug.system} ${bug.affected}: ${share(affected)}${after}`)
  if (affected.summary !== undefined) console.log(`    ${affected.summary}`)
  console.log(`  ${bug.system} ${describeControl(bug)}: ${share(control)}`)
}

const save = (
  name: string,
  bug: KnownBug,
  affected: PlayedVersion,
  control: PlayedVersion,
): void => {
  const recorded = { on: wallTime().toISOString().slice(0, 10), affected, control }
  const { schedule, ...rest } = bug
  const all = { ...rest, recorded, ...(schedule === undefined ? {} : { schedule }) }
  writeFileSync(join(folder, `${name}.json`), `${JSON.stringify(all, undefined, 2)}\n`)
}
