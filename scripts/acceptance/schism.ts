/** Runs schism for a check. */
import { join } from 'node:path'
import type { ViolationCount } from '../../results/sequential-test.ts'
import { root } from '../setup.mjs'
import { runUntilShown } from './chance.ts'
import type { Context } from './part.ts'

export interface Anomaly {
  readonly type: string
  readonly summary: string
}

/** The result of one run, as far as the checks read it. */
export interface RunResult {
  readonly outcome: string
  readonly anomalies: readonly Anomaly[]
  readonly reasons: readonly { readonly message: string }[]
}

/** Runs a command with `--json`, and returns what it printed. @throws if it printed nothing */
export const runSchism = async <T>({ exec, folder }: Context, argv: readonly string[]): Promise<T> => {
  const command = [process.execPath, join(root, 'bin/schism.mjs'), ...argv]
  const { stdout, stderr } = await exec([...command, '--store', join(folder, 'runs'), '--json'])
  if (stdout === '') throw new Error(stderr.trim().split('\n').at(-1))
  return JSON.parse(stdout) as T
}

/** Executes one run of `test` or `replay` with this seed. */
export const runOnce = async (context: Context, argv: readonly string[], seed: number): Promise<RunResult> => {
  const seeds = argv[0] === 'replay' ? ['--seeds', `${seed}..${seed}`] : ['--seed', `${seed}`]
  const { results, error } = await runSchism<{
    readonly results?: readonly RunResult[]
    readonly error?: unknown
  }>(context, [...argv, ...seeds])
  if (results?.[0] === undefined) throw new Error(`no run: ${JSON.stringify(error)}`)
  return results[0]
}

export const describeRun = ({ outcome, anomalies: [anomaly], reasons }: RunResult): string =>
  anomaly === undefined
    ? [outcome, ...reasons.slice(0, 1).map(({ message }) => message)].join(': ')
    : `${anomaly.type}: ${anomaly.summary}`

export interface Search {
  readonly argv: readonly string[]
  readonly firstSeed: number
  readonly rate: ViolationCount
  isWanted(anomaly: Anomaly): boolean
}

/** Runs one seed after the other until the anomaly shows. Returns that seed, if any. */
export const runUntilReproduced = (context: Context, { argv, firstSeed, rate, isWanted }: Search) =>
  runUntilShown(rate, firstSeed, async (seed) => {
    const result = await runOnce(context, argv, seed)
    return { passed: result.anomalies.some(isWanted), note: describeRun(result) }
  })
