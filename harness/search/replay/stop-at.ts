/** Resolves a `--stop-at` argument to an instant in a recorded run. */
import { basename, join } from 'node:path'
import { parseOption } from '../../../checkers/core/options.ts'
import { readRun } from '../../../results/read-run.ts'
import { listRegularFiles, readRegularFile } from '../../../results/regular-file.ts'
import { logExcerpt } from '../../../results/report/log-excerpt.ts'
import { files, withFileError } from '../../../results/store.ts'
import { collectErrorMessages, UsageError } from '../../base/errors.ts'
import { readHistoryLines } from '../minimize/divergence.ts'

export type StopAt = { readonly event: number } | { readonly ns: number } | { readonly log: RegExp }

/** @throws UsageError */
export const parseStopAt = (text: string): StopAt => {
  const [, event] = /^event:(\d{1,9})$/.exec(text) ?? []
  if (event !== undefined) return { event: Number(event) }
  const [, pattern] = /^log:(.+)$/.exec(text) ?? []
  const [wrong] = collectErrorMessages(() => new RegExp(pattern ?? ''))
  if (wrong !== undefined) throw new UsageError(`--stop-at ${text}: ${wrong}`)
  if (pattern !== undefined) return { log: new RegExp(pattern) }
  const time = parseOption({ type: 'duration', unit: 'ms', min: 0, max: 86_400_000, summary: '' }, text)
  const ms = 'value' in time ? time.value : undefined
  if (ms !== undefined) return { ns: Math.round(ms * 1e6) }
  throw new UsageError(`--stop-at ${text}: expected a time such as 8.06s, event:NUMBER or log:PATTERN`)
}

const readText = (file: string): string => withFileError(file, 'cannot be read', () => readRegularFile(file).toString())

/** Log times match the history only to a millisecond. This margin ensures that the line is printed before the stop. */
const LOG_MARGIN_NS = 1e6

const inSeconds = (ns: number): string => `${(ns / 1e9).toFixed(6)} s`

/**
 * @param folder contains the history and, for a `log:` stop, the nodes' logs
 * @throws UsageError if the run has no such instant
 */
export const findStop = (stop: StopAt, folder: string): { readonly says: string; readonly atNs: number } => {
  const lines = readHistoryLines(folder)
  const parse = (line: string) =>
    withFileError(join(folder, files.history), 'is damaged', () => ({ ...JSON.parse(line) }))
  if ('event' in stop) {
    const line = lines[stop.event]
    if (line === undefined)
      throw new UsageError(`--stop-at event:${stop.event}: the history has the events 0 to ${lines.length - 1}`)
    const { time, process, type, f } = parse(line)
    return {
      // Just after the event.
      atNs: time + 1,
      says: `${inSeconds(time)}, event ${stop.event} (process ${process}: ${type} ${f})`,
    }
  }
  if ('ns' in stop) {
    const { time: endNs = 0 } = parse(lines.at(-1) ?? '{}')
    if (stop.ns > endNs) throw new UsageError(`--stop-at ${stop.ns / 1e9}s: the run ends at ${inSeconds(endNs)}`)
    return { atNs: stop.ns, says: inSeconds(stop.ns) }
  }
  const logs = join(folder, files.logs)
  const all = {
    origin: readRun(folder).clockOrigin!,
    spans: [],
    linesMax: Number.POSITIVE_INFINITY,
  }
  const [first] = listRegularFiles(logs)
    .flatMap((name) => logExcerpt(basename(name, '.log'), readText(join(logs, name)), all).lines)
    .filter(({ at = -1, node, text }) => at > 0 && stop.log.test(`${node}: ${text}`))
    .toSorted((a, b) => a.at! - b.at!)
  if (first === undefined)
    throw new UsageError(
      `--stop-at log:${stop.log.source}: no line of the nodes' logs matches after the cluster was ready`,
    )
  const atNs = first.at! + LOG_MARGIN_NS
  return {
    atNs,
    says: `${inSeconds(atNs)}, after ${first.node} printed: ${first.text}`,
  }
}
