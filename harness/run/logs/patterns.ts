/** What a run looks for in logs: the settings of its system, its test, its options and its checkers, added up. */

import { createRequire } from 'node:module'
import { isRecord } from '../../../checkers/core/js-values.ts'
import type { RunSpec } from '../../../results/contracts/run.ts'
import type { Catalog } from '../../base/catalog.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { LogSettings } from '../../plugin/capabilities/logs.ts'

export interface Pattern {
  /** As the user has written it. */
  readonly name: string
  /** Returns the first match in a line, in linear time. */
  find(line: string): { readonly index: number; readonly match: string } | undefined
}

export interface LogPlan {
  readonly failOn: readonly Pattern[]
  readonly ignore: readonly Pattern[]
  /** The patterns of the user's checkers. */
  readonly collect: readonly Pattern[]
  readonly files: readonly string[]
  readonly keep: readonly string[]
}

type Engine = typeof import('re2js')

const compiled = new Map<string, Pattern>()

/** JavaScript's own engine backtracks, so a pattern such as `(\w+ ?)*!` would never end on some lines. */
const compile = (given: RegExp | string): Pattern => {
  const { RE2JS } = createRequire(import.meta.url)('re2js') as Engine
  const engine = RE2JS.compile(RE2JS.translateRegExp(given))
  const find: Pattern['find'] = (line) => {
    if (!engine.test(line)) return undefined
    const matcher = engine.matcher(line)
    matcher.find()
    return { index: matcher.start(), match: matcher.group()! }
  }
  return { name: String(given), find }
}

/** @throws UsageError that begins with `place` */
export const toPattern = (place: string, given: unknown): Pattern => {
  if (typeof given !== 'string' && !(given instanceof RegExp))
    throw new UsageError(`${place}: expected a regular expression, found ${JSON.stringify(given)}`)
  try {
    return compiled.getOrInsertComputed(`${typeof given} ${given}`, () => compile(given))
  } catch (error) {
    const expected = 'a regular expression without lookahead, lookbehind and backreferences'
    throw new UsageError(`${place}: expected ${expected}, found ${given} (${messageOf(error)})`)
  }
}

const toSelectivePattern = (place: string, given: unknown): Pattern => {
  const pattern = toPattern(place, given)
  if (pattern.find('') === undefined || pattern.find('any line') === undefined) return pattern
  throw new UsageError(`${place}: ${pattern.name} matches every line`)
}

const requirePath = (place: string, given: unknown): string => {
  if (typeof given === 'string' && /^(\/(?!\.\.?(\/|$))[^/*\0]+)+\/?$/.test(given)) return given.replace(/\/$/, '')
  throw new UsageError(`${place}: expected the absolute path of a file or a folder, found ${JSON.stringify(given)}`)
}

const FIELDS = ['failOn', 'ignore', 'files', 'keep'] as const
const OPTIONS = { failOn: '--fail-on-log', ignore: '--ignore-log', files: '--log-files', keep: '--keep-files' }

/** Users' files are loaded without a type check. */
const requireSettings = (logs: unknown = {}): LogSettings => {
  if (!isRecord(logs)) throw new UsageError('logs: expected an object such as { failOn: [/corrupt/] }')
  const unknown = Object.keys(logs).find((name) => !FIELDS.some((field) => field === name))
  if (unknown !== undefined)
    throw new UsageError(`logs: unknown field "${unknown}"${formatDidYouMean(unknown, FIELDS)}`)
  return logs
}

export type LogOptions = Pick<RunSpec, 'failOnLog' | 'ignoreLog' | 'logFiles' | 'keepFiles'>

/**
 * @param declared the field `logs` of the system and of the workload
 * @param checkers the user's checkers that judge the run
 * @throws UsageError
 */
export const planLogs = (
  { failOnLog, ignoreLog, logFiles, keepFiles }: LogOptions,
  declared: readonly (LogSettings | undefined)[],
  checkers: readonly { readonly logs?: RegExp }[] = [],
): LogPlan => {
  const options = { failOn: failOnLog, ignore: ignoreLog, files: logFiles?.split(','), keep: keepFiles?.split(',') }
  const settings = declared.map((one) => requireSettings(one))
  const read = <T>(field: (typeof FIELDS)[number], parse: (place: string, given: unknown) => T): readonly T[] => [
    ...new Set([
      ...settings.flatMap((one) => [one[field] ?? []].flat().map((given) => parse(`logs.${field}`, given))),
      ...[options[field] ?? []].flat().map((given) => parse(OPTIONS[field], given)),
    ]),
  ]
  return {
    failOn: read('failOn', toSelectivePattern),
    ignore: read('ignore', toSelectivePattern),
    collect: [...new Set(checkers.flatMap(({ logs }) => (logs ? toPattern('logs', logs) : [])))],
    files: dropInner(read('files', requirePath)),
    keep: dropInner([...read('files', requirePath), ...read('keep', requirePath)]),
  }
}

/** @throws UsageError */
export const planRunLogs = (
  run: LogOptions & Pick<RunSpec, 'system' | 'workload' | 'checkers'>,
  { systems, workloads, checkers }: Catalog,
): LogPlan =>
  planLogs(
    run,
    [systems.get(run.system)?.logs, workloads.get(run.workload)?.logs],
    run.checkers?.flatMap((name) => checkers.get(name) ?? []),
  )

/** A file in a named folder is read once. */
const dropInner = (paths: readonly string[]): readonly string[] =>
  [...new Set(paths)].filter((path) => !paths.some((outer) => path.startsWith(`${outer}/`)))
