/** The builds that `schism bisect` compares: releases, images, or commits. */
import { randomInt } from 'node:crypto'
import { realpathSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import type { Build } from '../../../results/archive/documents.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import type { RunSpec } from '../../../results/contracts/run.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import { mapUserFiles } from '../../../results/contracts/user-system.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { isInside, relativePath } from '../../../results/platform.ts'
import { compareVersions, findVersion, listSystemVersions } from '../../backends/shared/versions.ts'
import { UsageError } from '../../base/errors.ts'
import { git } from '../../executor/checkout.ts'
import { describeResult, type Executor } from '../../executor/executor.ts'
import type { Job } from '../../executor/job.ts'
import { measureReproduction, reproduces, withSeeds } from '../../executor/reproduction.ts'
import type { System } from '../../plugin/system.ts'
import { breaksRule, type CheckOptions, checkFinding } from '../guard/check.ts'
import { executeExactPlan } from '../guard/known.ts'
import type { PlannedFinding } from '../guard/plan.ts'
import type { BisectOptions } from './bisect.ts'

/**
 * Lists the released versions to compare.
 * @param asked `OLD..NEW` or a list of versions; by default, all versions up to `newest`
 * @throws UsageError for an unknown version
 */
export const listVersions = (asked: string | undefined, system: System, newest = system.version): readonly Build[] => {
  const all = listSystemVersions(system)
  const [from, to] = (asked ?? `..${newest}`).split('..') as [string, string?]
  const isWithin = (one: string): boolean =>
    (from === '' || compareVersions(findVersion(system, from), one) <= 0) &&
    (!to || compareVersions(one, findVersion(system, to)) <= 0)
  const versions = to === undefined ? from.split(',').map((one) => findVersion(system, one)) : all.filter(isWithin)
  return versions.map((version) => ({ name: version, version }))
}

/** Lists the commits of the range `OLD..NEW`, including both ends and following first parents. @throws UsageError */
export const listCommits = async (range: string, { system, userSystem }: RunSpec): Promise<readonly Build[]> => {
  const [, from, to] = /^([^-.][^\s]*?)\.\.([^-.]\S*)?$/.exec(range) ?? []
  if (from === undefined) throw new UsageError(`--commits ${range}: expected OLD..NEW, such as v1.0..main`)
  if (userSystem === undefined)
    throw new UsageError(`--commits: ${system} comes with schism, not from this repository; use --versions or --images`)
  const format = '--format=%H %h %s'
  const first = await git('log', '-1', format, from, '--')
  const rest = await git('log', '--first-parent', '--reverse', format, `${from}..${to ?? 'HEAD'}`, '--')
  return [first, ...rest.split('\n').filter(Boolean)].map((line) => {
    const [commit, ...description] = line.split(' ')
    return { name: description.join(' '), commit: commit! }
  })
}

export interface BuildOptions extends Pick<CheckOptions, 'printLine' | 'signal'> {
  /** The run that shows the anomaly. */
  readonly spec: RunSpec
  readonly anomaly: string
  /** The shell command that builds a commit. */
  readonly build: string | undefined
  readonly executor: Executor
}

/** Creates the `measure` function for `bisect`. That function throws the signal's reason after an abort. */
export const measureBuilds =
  (options: BuildOptions): BisectOptions<Build>['measure'] =>
  async (build, isEnough) => {
    const { executor, anomaly, printLine, signal } = options
    let reason: Reason | undefined
    const share = await measureReproduction({
      executor,
      // The finding's own seed is more likely to reproduce it, and would inflate the measured rate.
      jobs: withSeeds(await makeJob(build, options), Number.POSITIVE_INFINITY, randomInt(MAX_SEED)),
      anomaly,
      isEnough,
      signal,
      onResult: (result) => {
        const isShown = reproduces(result.verdict, anomaly)
        if (isShown !== undefined) return printLine(`${build.name}: ${isShown ? '' : 'no '}${anomaly}`)
        const { outcome, reasons } = result.verdict
        const code = outcome === 'violation' ? 'undecided' : reasons[0]!.code
        reason = { code, message: describeResult(result) }
        printLine(`${build.name}: ${reason.message}`)
      },
    })
    signal.throwIfAborted()
    return { ...share, reason }
  }

/** The same for a finding whose calls can be searched. Other bugs of a build do not end its search. */
export const searchBuilds =
  (finding: PlannedFinding, options: BuildOptions): BisectOptions<Build>['measure'] =>
  async (build) => {
    const executor: CheckOptions['executor'] = {
      backlog: (backend) => options.executor.backlog(backend),
      run: async (job, signal) => {
        const { spec, commit } = await makeJob(build, { ...options, spec: job.spec })
        return options.executor.run({ ...job, isPlanned: false, spec, ...omitUndefined({ commit }) }, signal)
      },
    }
    const checking: CheckOptions = {
      ...options,
      executor,
      excuse: async ({ result }) => !breaksRule(result, finding.rule),
    }
    const { state, says, runs, reasons } = await checkFinding(
      finding,
      await executeExactPlan(finding, checking),
      checking,
    )
    options.signal.throwIfAborted()
    const violations = Number(state === 'open' || state === 'moved')
    return { violations, runs, searched: says.replace(/^fixed: /, ''), reason: violations ? undefined : reasons[0] }
  }

const makeJob = async ({ version, image, commit }: Build, options: BuildOptions): Promise<Job> => {
  const { spec } = options
  const job = { kind: 'test', keep: 'unless-valid' } as const
  if (commit !== undefined)
    return {
      ...job,
      spec: await withRelativePaths(spec),
      commit: { hash: commit, ...omitUndefined({ build: options.build }) },
    }
  const { systemVersion: _, image: __, ...plain } = spec
  return { ...job, spec: { ...plain, ...omitUndefined({ image, systemVersion: version }) } }
}

/** Makes paths into the user's repository relative, so that they resolve inside the checkout of the tested commit. */
const withRelativePaths = async (spec: RunSpec): Promise<RunSpec> => {
  const root = await git('rev-parse', '--show-toplevel')
  const move = (word: string): string =>
    isAbsolute(word) && isInside(root, word) ? `./${relativePath(realpathSync.native('.'), word)}` : word
  return { ...spec, ...mapUserFiles(spec, move) }
}
