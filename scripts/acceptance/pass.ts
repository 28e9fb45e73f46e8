/** A pass of the acceptance: one result for each check on one commit, in a folder that git ignores. */
import { spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { formatSuites, type Suite } from '../../results/ci/junit.ts'
import { root } from '../setup.mjs'
import type { Check, Outcome, Part } from './part.ts'

const PASSES = join(root, 'results/runs/acceptance')

/** The pass of code that is no commit. Nothing tells whether that code has changed since, so it cannot resume. */
export const UNCOMMITTED = join(PASSES, 'uncommitted')

/** The folder of the pass for the code in a clone. */
export const locatePass = (clone = root): string => {
  const git = (...args: readonly string[]) => spawnSync('git', args, { cwd: clone, encoding: 'utf8' })
  const [head, changes] = [git('rev-parse', '--short=12', 'HEAD'), git('status', '--porcelain')]
  return head.status === 0 && changes.stdout === '' ? join(PASSES, head.stdout.trim()) : UNCOMMITTED
}

export interface Result extends Outcome {
  readonly part: string
  readonly check: string
  readonly seconds: number
}

export const addResult = (pass: string, result: Result): void =>
  appendFileSync(join(pass, 'results.jsonl'), `${JSON.stringify(result)}\n`)

/** A check in a pass. */
export interface Entry {
  readonly part: Part
  readonly check: Check
  /** The folder for its log and its runs. */
  readonly folder: string
  readonly result: Result | undefined
}

export const readEntries = (pass: string, parts: readonly Part[]): readonly Entry[] => {
  const file = join(pass, 'results.jsonl')
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : []
  const results = lines.map((line): Result => JSON.parse(line))
  return parts.flatMap((part) =>
    part.checks.map((check) => ({
      part,
      check,
      folder: join(pass, part.name, check.name.replaceAll(/\W+/g, '-')),
      result: results.find((one) => one.part === part.name && one.check === check.name),
    })),
  )
}

const stateOf = ({ result }: Entry) => (result === undefined ? 'not run' : result.passed ? 'passed' : 'failed')

export const describeEntry = (entry: Entry): string => {
  const { part, check, folder, result } = entry
  const line = `${stateOf(entry).padEnd(9)}${part.name}: ${check.name}`
  return result ? `${line} (${result.seconds} s): ${result.note}${result.passed ? '' : `\n    see ${folder}`}` : line
}

export const countEntries = (entries: readonly Entry[]): string =>
  ['passed', 'failed', 'not run']
    .map((state) => `${entries.filter((entry) => stateOf(entry) === state).length} ${state}`)
    .join(', ')

const toSuite = (entry: Entry): Suite => {
  const { passed = false, seconds = 0, note = 'not run' } = entry.result ?? {}
  const kind = entry.result ? 'failure' : 'skipped'
  return {
    name: entry.check.name,
    classname: `acceptance.${entry.part.name}`,
    tookMs: seconds * 1000,
    properties: {},
    output: note,
    ...(!passed && { ended: { kind, type: stateOf(entry), message: note, text: describeEntry(entry) } }),
  }
}

/** Writes `junit.xml`, in which a check without a result counts as skipped. */
export const writeJunit = (pass: string, parts: readonly Part[], startedAt: string): void => {
  const suites = readEntries(pass, parts).map(toSuite)
  mkdirSync(pass, { recursive: true })
  writeFileSync(join(pass, 'junit.xml'), formatSuites({ startedAt, host: hostname() }, suites))
}
