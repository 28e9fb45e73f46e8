/**
 * The builds that `schism bisect` compares: releases, images, or commits. Each run is a `schism test` in a process of its own,
 * because a process loads a user's TypeScript file only once, and each commit has its own.
 */
import { randomInt } from 'node:crypto'
import { existsSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { isAbsolute, join, relative, resolve } from 'node:path'
import { execa } from 'execa'
import { defined } from '../../results/defined.ts'
import type { VerdictRecord } from '../../results/run.ts'
import { LARGEST_SEED, optionsFor, runSpec } from '../../results/run-spec.ts'
import { withTempFolder } from '../cluster/docker/temp-folder.ts'
import { compareVersions, findVersion, versionsOf } from '../cluster/versions.ts'
import { messageOf, UsageError } from '../errors.ts'
import type { System } from '../plugin/system.ts'
import type { Recorded } from '../replay/recorded.ts'
import type { ResolvedSystem } from '../user-systems/resolve.ts'
import { pathInPackage } from '../version.ts'
import type { Attempt, BisectOptions } from './bisect.ts'

export interface Build {
  readonly name: string
  readonly version?: string
  readonly image?: string
  readonly commit?: string
}

/** @param asked `OLD..NEW` or a list; absent: all up to `newest` @throws UsageError for an unknown version */
export const listVersions = (
  asked: string | undefined,
  system: System,
  newest = system.version,
): readonly Build[] => {
  const all = versionsOf(system)
  const [from, to] = (asked ?? `..${newest}`).split('..') as [string, string?]
  const isWithin = (one: string): boolean =>
    (from === '' || compareVersions(findVersion(system, from), one) <= 0) &&
    (!to || compareVersions(one, findVersion(system, to)) <= 0)
  const versions =
    to === undefined ? from.split(',').map((one) => findVersion(system, one)) : all.filter(isWithin)
  return versions.map((version) => ({ name: version, version }))
}

/** @throws UsageError with git's own message */
const git = async (...args: readonly string[]): Promise<string> => {
  const { failed, stdout, stderr, shortMessage } = await execa('git', args, { reject: false })
  if (!failed) return stdout
  throw new UsageError(`--commits: ${(stderr || shortMessage)!.split('\n')[0]}`)
}

/** The commits from OLD to NEW along first parents, both included. @throws UsageError */
export const listCommits = async (
  range: string,
  { name, words }: ResolvedSystem,
): Promise<readonly Build[]> => {
  const [, from, to] = /^([^-.][^\s]*?)\.\.([^-.]\S*)?$/.exec(range) ?? []
  if (from === undefined)
    throw new UsageError(`--commits ${range}: expected OLD..NEW, such as v1.0..main`)
  if (words[0] === name)
    throw new UsageError(
      `--commits: ${name} comes with schism, not from this repository; use --versions or --images`,
    )
  const format = '--format=%H %h %s'
  const first = await git('log', '-1', format, from, '--')
  const rest = await git(
    'log',
    '--first-parent',
    '--reverse',
    format,
    `${from}..${to ?? 'HEAD'}`,
    '--',
  )
  return [first, ...rest.split('\n').filter(Boolean)].map((line) => {
    const [commit, ...description] = line.split(' ')
    return { name: description.join(' '), commit: commit! }
  })
}

export interface Trial {
  readonly recorded: Recorded
  readonly found: ResolvedSystem
  /** The anomaly of the finding, and the checker that found it. */
  readonly anomaly: string
  readonly checker: string
  /** The shell command that builds a commit, and the file of the user's workload. */
  readonly build: string | undefined
  readonly workload: string | undefined
  /** Folder of all runs. */
  readonly store: string
  readonly printLine: (line: string) => void
  readonly signal: AbortSignal
}

/** Gives `use` the function that prepares a build. Commits are checked out in a temporary clone, never in the user's folder. */
export const withBuilds = <T>(
  trial: Trial,
  use: (prepare: BisectOptions<Build>['prepare']) => Promise<T>,
): Promise<T> =>
  withTempFolder((folder) => {
    const planFile = join(folder, 'plan.json')
    writeFileSync(planFile, JSON.stringify(trial.recorded.request.schedule))
    return use(async (build) => {
      const clone = join(folder, 'clone')
      const place = build.commit === undefined ? HERE : await checkOut(build, clone, trial)
      if (typeof place === 'string') return place
      // The finding's own seed is the most likely to show it, and would make it seem more frequent than it is.
      return () => play(build, { ...place, planFile, seed: randomInt(LARGEST_SEED) }, trial)
    })
  })

interface Place {
  readonly cwd: string
  /** Leads a path of the user's repository to the same file in the clone. */
  readonly move: (word: string) => string
}

const HERE: Place = { cwd: '.', move: (word) => word }

/** @returns the reason if the commit cannot be built */
const checkOut = async (
  { name, commit }: Build,
  clone: string,
  { build, printLine, signal }: Trial,
): Promise<Place | string> => {
  const root = await git('rev-parse', '--show-toplevel')
  if (!existsSync(clone)) await git('clone', '--quiet', '--shared', '--no-checkout', root, clone)
  await git('-C', clone, 'checkout', '--quiet', '--force', '--detach', commit!)
  const inClone = (path: string): string => join(clone, relative(root, path))
  const cwd = inClone(realpathSync('.'))
  if (!existsSync(cwd)) return `it has no folder ${relative(root, realpathSync('.'))}`
  const move = (word: string): string =>
    isAbsolute(word) && word.startsWith(`${root}/`) ? inClone(word) : word
  if (build !== undefined) {
    printLine(`building ${name}`)
    const options = { cwd, shell: true, all: true, reject: false, cancelSignal: signal } as const
    const { failed, all, exitCode } = await execa(build, options)
    signal.throwIfAborted()
    if (failed)
      return `the build ended with ${exitCode}: ${messageOf(all.split('\n').slice(-3).join('\n'))}`
  } else if (existsSync('node_modules') && !existsSync(join(cwd, 'node_modules')))
    // A system's TypeScript file imports schism and its driver from there.
    symlinkSync(resolve('node_modules'), join(cwd, 'node_modules'))
  return { cwd, move }
}

const play = async (
  { name, version, image }: Build,
  { cwd, move, planFile, seed }: Place & { readonly planFile: string; readonly seed: number },
  trial: Trial,
): Promise<Attempt> => {
  const { found, anomaly, workload, store, printLine, signal } = trial
  const { request } = trial.recorded
  const { systemVersion, image: earlier, ...spec } = runSpec.parse(request)
  const build = image
    ? { image }
    : version
      ? { systemVersion: version }
      : { systemVersion, image: earlier }
  const argv = [
    ...[resolve(pathInPackage('bin/schism.mjs')), 'test', ...found.words.map(move)],
    ...optionsFor({ ...spec, seed, ...defined({ ...build, workload }) }).flat(),
    ...Object.entries(request.options).flatMap(([key, value]) => ['--option', `${key}=${value}`]),
    ...['--plan', planFile, '--store', store, '--json'],
  ]
  // Ctrl-C must reach the run once only: a second signal would end it before it has healed its faults.
  const { stdout, stderr } = await execa(process.execPath, argv, {
    ...{ cwd, env: found.variables, reject: false, detached: true },
    ...{ cancelSignal: signal, forceKillAfterDelay: false },
  })
  signal.throwIfAborted()
  const attempt = readAttempt(stdout, stderr, trial)
  printLine(`${name}: ${attempt === true ? anomaly : attempt ? attempt.problem : `no ${anomaly}`}`)
  return attempt
}

const readAttempt = (stdout: string, stderr: string, { anomaly, checker }: Trial): Attempt => {
  if (!stdout.startsWith('{'))
    return {
      problem: stderr
        .split('\n')
        .at(-1)!
        .replace(/^schism: /, ''),
    }
  const [verdict] = (JSON.parse(stdout) as { readonly results: [VerdictRecord] }).results
  if (verdict.anomalies.some(({ type }) => type === anomaly)) return true
  const [problem] = verdict.problems
  if (problem !== undefined) return { problem: messageOf(problem) }
  // A build that answers nothing cannot show the anomaly, whether it has the bug or not.
  const judged = verdict.checkers[checker]
  return judged?.valid === 'unknown' ? { problem: judged.reason! } : false
}
