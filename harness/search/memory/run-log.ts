/**
 * The log of a hunt on one build: each run that its chooser has planned, and each result that it has learned, in their
 * order. A chooser reads no clock, so a new one that gets the same results reaches the same state. That is how a hunt
 * continues, and no strategy needs to know of it.
 *
 * Each entry is one line of compressed JSON, so it has a checksum. A kill can only tear the last line.
 */
import { appendFileSync, closeSync, constants, ftruncateSync, openSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { type RunLogHeader, runLogHeader } from '../../../results/hunt-memory.ts'
import { readRegularFile } from '../../../results/regular-file.ts'
import type { RunRecord } from '../../../results/run.ts'
import { writeAtomically } from '../../../results/store.ts'
import { computeDigest } from '../../base/digest.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import type { RunChooser } from '../loop/search.ts'

/** The digest of a planned run, or the result of the nth planned run. */
type Entry = string | { readonly nth: number; readonly result: RunResult }

const MAX_ENTRY_BYTES = 2 ** 28

const encode = (entry: Entry | RunLogHeader): string =>
  `${gzipSync(JSON.stringify(entry), { level: 1 }).toString('base64')}\n`

const decode = (line: string): unknown =>
  JSON.parse(gunzipSync(Buffer.from(line, 'base64'), { maxOutputLength: MAX_ENTRY_BYTES }).toString())

const digestRun = ({ seed, workload, nodes, options, schedule }: RunRecord): string =>
  computeDigest(JSON.stringify([seed, workload, nodes, options, schedule]))

/** From a full run, a chooser learns only which nodes write and sync (`knowledge.ts`). */
const thinOut = ({ events, ...recording }: Recording): Recording => {
  const kinds = events.flatMap((one) =>
    'changes' in one ? [[`${one.type} ${one.node} ${one.at > 0} ${one.changes.length > 0}`, one] as const] : [],
  )
  return { ...recording, calls: [], events: [...new Map(kinds).values()] }
}

const keepLearned = ({ isSmall }: ChosenRun, result: RunResult): RunResult => {
  const { run: _, folder: __, report: ___, executed: ____, recording, code, ...rest } = result
  return {
    ...rest,
    ...(recording && { recording: isSmall ? recording : thinOut(recording) }),
    ...(code && { code: { ...code, functions: {} } }),
  }
}

/** A run of an earlier session, with what the outcome of the hunt needs of it. */
export type EarlierRun = readonly [ChosenRun, RunResult]

export class RunLog {
  readonly header: RunLogHeader
  /** The runs that have no result yet, by their numbers. */
  readonly pending = new Map<number, ChosenRun>()
  readonly bytes: number
  readonly entries: number
  private readonly lines: string[]
  private planned = 0
  private file: number | undefined

  /** @throws if the file is damaged */
  constructor(private readonly path: string) {
    const text = readRegularFile(path).toString('latin1')
    this.bytes = text.lastIndexOf('\n') + 1
    this.lines = text.split('\n').slice(0, -1)
    this.header = runLogHeader.parse(decode(this.lines.shift() ?? ''))
    this.entries = this.lines.length
  }

  static create(path: string, header: RunLogHeader): RunLog {
    writeAtomically(dirname(path), basename(path), encode(header))
    return new RunLog(path)
  }

  /** Brings a new chooser to where the log ends, and opens the log for more. @throws if it plans other runs */
  replay(chooser: RunChooser): readonly EarlierRun[] {
    const earlier: EarlierRun[] = []
    for (const line of this.lines.splice(0)) {
      const entry = decode(line) as Entry
      if (typeof entry === 'string') {
        const chosen = chooser.next()
        if (digestRun(chosen.run) !== entry) throw new Error(`run ${this.planned + 1} is not that of this hunt`)
        this.pending.set(this.planned++, chosen)
        continue
      }
      const chosen = this.pending.get(entry.nth)!
      const { recording: _, ...result } = entry.result
      this.pending.delete(entry.nth)
      void chosen.learn?.(entry.result)
      earlier.push([chosen, result])
    }
    this.file = openSync(this.path, constants.O_WRONLY | constants.O_APPEND | constants.O_NOFOLLOW)
    ftruncateSync(this.file, this.bytes)
    return earlier
  }

  /** Returns the number of the run. */
  addPlanned({ run }: ChosenRun): number {
    this.append(digestRun(run))
    return this.planned++
  }

  addResult(nth: number, chosen: ChosenRun, result: RunResult): void {
    this.append({ nth, result: keepLearned(chosen, result) })
  }

  close(): void {
    if (this.file !== undefined) closeSync(this.file)
    this.file = undefined
  }

  private append(entry: Entry): void {
    if (this.file !== undefined) appendFileSync(this.file, encode(entry))
  }
}
