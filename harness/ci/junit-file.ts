/** Writes the results of `schism test` and `schism hunt` as a JUnit file. */
import { writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { stripVTControlCharacters } from 'node:util'
import type { Options } from 'yargs'
import type { CaseRecord } from '../../results/ci/record.ts'
import { attempt } from '../../results/store.ts'
import { wallTime } from '../clock.ts'
import { type ExitCode, exitCodes } from '../errors.ts'
import { describeCounts } from '../hunt/coverage.ts'
import type { HuntResult } from '../hunt/hunt.ts'
import type { HuntTarget } from '../hunt/trial.ts'
import { applyExpectation } from '../judge/verdict-exit.ts'
import type { RunResult } from '../run/run.ts'
import { version } from '../version.ts'
import { decideResult } from './verdict.ts'

export const junitOption: Options = {
  type: 'string',
  describe: 'also write the results to this file as JUnit XML',
  requiresArg: true,
}

/** A JUnit file. It is created at once, so that an invalid path fails before anything runs. */
export class JUnitFile {
  private readonly startedAt = wallTime()

  /** @throws StoreError if the file cannot be created */
  constructor(private readonly path: string) {
    this.fill('')
  }

  /** @throws StoreError if the file can no longer be written */
  async write(cases: readonly CaseRecord[], code: ExitCode): Promise<void> {
    const { junit } = await import('../../results/ci/junit.ts')
    const startedAt = this.startedAt.toISOString()
    const tookMs = wallTime().getTime() - this.startedAt.getTime()
    const host = hostname()
    const around = { version: 1, schism: version, startedAt, tookMs, host, config: '' } as const
    this.fill(junit({ ...around, matrix: cases.length, problems: [], code, cases: [...cases] }))
  }

  private fill(text: string): void {
    attempt(this.path, 'cannot be written', () => writeFileSync(this.path, text))
  }
}

/**
 * Describes a run as a test case. @param code the exit code of the command: with several runs, one success may suffice
 */
export const recordRun = (
  { run, verdict, folder, reportText: { text, ...brief } }: RunResult,
  expect: string | undefined,
  code: ExitCode,
): CaseRecord => {
  const settled = applyExpectation(verdict, expect)
  const own = code === exitCodes.valid ? code : settled.code
  const faults = run.faults.join(',') || 'none'
  return {
    name: `${run.system} ${run.workload} ${faults} seed ${run.seed}`,
    place: 'test',
    ...{ system: run.system, workload: run.workload, faults, seed: run.seed, command: run.command },
    cluster: run.cluster ?? (run.environment.cluster === undefined ? 'docker' : 'own'),
    result: decideResult(verdict, expect, own),
    outcome: verdict.outcome,
    code: own,
    ...brief,
    ...(settled.message === undefined ? {} : { expected: settled.message }),
    detail: stripVTControlCharacters(text),
    tookMs: Math.round(run.timeLimitS * 1000),
    retried: [],
    run: folder,
    environment: { version: run.systemVersion, ...run.environment },
  }
}

/** Describes a hunt as one test case: its minimized run, or the totals of all runs. */
export const recordHunt = (
  hunted: HuntResult,
  kept: RunResult | undefined,
  { target, expect, code }: { target: HuntTarget; expect: string | undefined; code: ExitCode },
): CaseRecord => {
  const name = `hunt ${target.system}`
  const command = `npx schism ${process.argv.slice(2).join(' ')}`
  if (kept !== undefined) return { ...recordRun(kept, expect, code), name, place: command }
  const failed = hunted.trials.find(({ outcome }) => outcome === 'failed')
  const isGood = code === exitCodes.valid
  return {
    ...{ name, command, place: command, system: target.system, workload: target.workload ?? 'any' },
    faults: target.faults?.join(',') ?? 'any',
    cluster:
      target.containers === undefined
        ? 'sim'
        : target.containers.isOwn
          ? 'own'
          : target.containers.isMachine
            ? 'vm'
            : 'docker',
    seed: hunted.trials[0]?.seed ?? 0,
    result: isGood ? 'passed' : failed === undefined ? 'unknown' : 'error',
    outcome: isGood ? 'valid' : failed === undefined ? 'unknown' : 'environment',
    code,
    says: failed?.says ?? describeCounts(hunted),
    tookMs: hunted.tookMs,
    retried: [],
    environment: {},
  }
}
