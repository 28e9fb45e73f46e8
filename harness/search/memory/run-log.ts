/**
 * The log of a hunt on one build: each run that its chooser has planned, and each result that it has learned, in their
 * order. A chooser reads no clock, so a new one that gets the same results reaches the same state. That is how a hunt
 * continues, and no strategy needs to know of it.
 *
 * Each entry is one line of compressed JSON, so it has a checksum. A kill can only tear the last line.
 *
 * No two hunts append to one file, so they need no lock. Each writes its own copy, and renames that to the name of the
 * log. An earlier hunt goes on in a file without a name. If it gets further, it takes the name back at its end.
 */
import { randomUUID } from 'node:crypto'
import { appendFileSync, closeSync, existsSync, fstatSync, openSync, readSync, rmSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { type RunLogHeader, runLogHeader } from '../../../results/contracts/hunt-memory.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { replaceFile } from '../../../results/platform.ts'
import { readRegularFile } from '../../../results/regular-file.ts'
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

/** Replaces the file, and returns its descriptor. Only its caller can write to it. */
const publish = (path: string, content: Buffer): number => {
  const temporary = `${path}.${randomUUID()}.tmp`
  const file = openSync(temporary, 'ax+')
  try {
    appendFileSync(file, content)
    replaceFile(temporary, path)
    return file
  } catch (error) {
    closeSync(file)
    rmSync(temporary, { force: true })
    throw error
  }
}

const readHeaderLine = (content: Buffer): Buffer => content.subarray(0, content.indexOf('\n'))

/** A run of an earlier session, with what the outcome of the hunt needs of it. */
export type EarlierRun = readonly [ChosenRun, RunResult]

export class RunLog {
  readonly header: RunLogHeader
  /** The runs that have no result yet, by their numbers. */
  readonly pending = new Map<number, ChosenRun>()
  readonly bytes: number
  readonly entries: number
  private readonly lines: string[]
  /** Its complete lines, until `keep` has copied them. */
  private content: Buffer
  private planned = 0
  private file: number | undefined

  /** @throws if the file is damaged */
  constructor(
    private readonly path: string,
    content: Buffer = readRegularFile(path),
  ) {
    const text = content.toString('latin1')
    this.bytes = text.lastIndexOf('\n') + 1
    this.content = content.subarray(0, this.bytes)
    this.lines = text.split('\n').slice(0, -1)
    this.header = runLogHeader.parse(decode(this.lines.shift() ?? ''))
    this.entries = this.lines.length
  }

  static create(path: string, header: RunLogHeader): RunLog {
    return new RunLog(path, Buffer.from(encode(header)))
  }

  /** Brings a new chooser to where the log ends. @throws if it plans other runs */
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
    return earlier
  }

  /** Opens the log for more entries. */
  keep(): void {
    this.file = publish(this.path, this.content)
    this.content = Buffer.alloc(0)
  }

  /** Returns the number of the run. */
  addPlanned({ run }: ChosenRun): number {
    this.append(digestRun(run))
    return this.planned++
  }

  addResult(nth: number, chosen: ChosenRun, result: RunResult): void {
    this.append({ nth, result: keepLearned(chosen, result) })
  }

  /** Takes the name back from a hunt that has begun later with the same log, and has not got as far. */
  reclaim(): void {
    if (this.file === undefined) return
    const { nlink, size } = fstatSync(this.file)
    if (nlink > 0) return
    const own = Buffer.alloc(size)
    readSync(this.file, own, 0, size, 0)
    const other = existsSync(this.path) ? readRegularFile(this.path) : undefined
    if (other && other.length < size && readHeaderLine(other).equals(readHeaderLine(own)))
      closeSync(publish(this.path, own))
  }

  close(): void {
    if (this.file !== undefined) closeSync(this.file)
    this.file = undefined
  }

  private append(entry: Entry): void {
    if (this.file !== undefined) appendFileSync(this.file, encode(entry))
  }
}
