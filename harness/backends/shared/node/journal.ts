/**
 * Stores a node's disk as one append-only file. Each write appends a checksummed line, and replaying the lines restores
 * the contents. A write reaches the kernel before the program continues, so killing the process loses nothing. `sync`
 * is an fsync that several callers may share (group commit). A power failure may leave a torn last line, which is
 * discarded. Any other damaged line is an error, because starting from the remaining data could lose acknowledged
 * writes.
 *
 * All I/O except the fsync in `sync` blocks the process: a stalled disk stalls the node, and an I/O error crashes it.
 */
import { hash } from 'node:crypto'
import { closeSync, existsSync, fsync, fsyncSync, openSync, readFileSync, truncateSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFile, syncFolder } from '../../../../results/platform.ts'
import type { Storage } from '../../../plugin/program.ts'
import { DiskContent, type DiskWrite } from './content.ts'

/** The minimum size of a journal that is compacted, in bytes. */
const COMPACT_FROM = 1024 * 1024
/** The file is compacted when it has grown by this factor. */
const COMPACT_GROWTH = 4

const NAME = 'journal'

export class JournaledStorage implements Storage {
  private readonly content = new DiskContent()
  private readonly path: string
  private file: number
  /** Bytes in the file. */
  private size = 0
  private compactAt: number
  /** Whether there are writes that no fsync covers. */
  private isDirty = false
  private isSyncing = false
  private isClosed = false
  private waiting: (() => void)[] = []

  /** Opens the journal of a folder. @throws Error if it was damaged, other than by a power failure */
  constructor(
    private readonly folder: string,
    private readonly compactFrom = COMPACT_FROM,
  ) {
    this.path = join(folder, NAME)
    const isNew = !existsSync(this.path)
    this.file = openSync(this.path, 'a')
    if (isNew) syncFolder(folder)
    else this.replay()
    this.compactAt = Math.max(compactFrom, COMPACT_GROWTH * this.size)
  }

  get(name: string): unknown {
    return this.content.values.get(name)
  }

  entries(log: string): readonly unknown[] {
    return this.content.log(log)
  }

  put(name: string, value: unknown): void {
    this.write({ kind: 'put', name, value })
  }

  append(log: string, value: unknown): void {
    this.write({ kind: 'append', name: log, value })
  }

  truncate(log: string, length: number): void {
    if (length < this.content.log(log).length) this.write({ kind: 'truncate', name: log, length })
  }

  sync(then: () => void): void {
    this.waiting.push(then)
    if (!this.isSyncing) this.startSync()
  }

  close(): void {
    this.isClosed = true
    if (!this.isSyncing) closeSync(this.file)
  }

  private write(one: DiskWrite): void {
    this.content.apply(one)
    this.isDirty = true
    this.size += writeAll(this.file, encode(one))
    if (this.size > this.compactAt && !this.isSyncing) this.compact()
  }

  private startSync(): void {
    const covered = this.waiting
    this.waiting = []
    const isNeeded = this.isDirty
    this.isSyncing = true
    this.isDirty = false
    const done = (error: Error | null): void => {
      if (error !== null) throw error
      if (this.isClosed) return
      for (const then of covered) then()
      this.isSyncing = false
      if (this.waiting.length > 0) this.startSync()
    }
    if (isNeeded) fsync(this.file, done)
    else setImmediate(done, null)
  }

  /** Reads all lines, and cuts off an incomplete last one. */
  private replay(): void {
    const bytes = readFileSync(this.path)
    for (let end = 0; ; this.size = end + 1) {
      end = bytes.indexOf('\n', this.size)
      const one = end < 0 ? undefined : decode(bytes.subarray(this.size, end))
      if (one === undefined) break
      this.content.apply(one)
    }
    if (this.size === bytes.length) return
    const isWhole = bytes.includes('\n', this.size)
    if (isWhole) throw new Error(`${this.path} was changed at or after byte ${this.size}`)
    // Truncate by path, because Windows cannot truncate through a descriptor that is open for appending.
    truncateSync(this.path, this.size)
    fsyncSync(this.file)
  }

  /** Writes the content into a new file, which replaces the old one atomically. */
  private compact(): void {
    const path = `${this.path}.new`
    const file = openSync(path, 'w')
    this.size = writeAll(file, [...this.content.writes()].map(encode).join(''))
    fsyncSync(file)
    // Windows cannot replace an open file.
    closeSync(this.file)
    replaceFile(path, this.path)
    syncFolder(this.folder)
    this.file = file
    this.isDirty = false
    this.compactAt = Math.max(this.compactFrom, COMPACT_GROWTH * this.size)
  }
}

const encode = (one: DiskWrite): string => {
  const text = JSON.stringify(one)
  return `${checksum(text)}${text}\n`
}

/** Parses one line of the journal. Returns undefined if its checksum does not match. */
const decode = (line: Buffer): DiskWrite | undefined => {
  const text = line.subarray(CHECKSUM_LENGTH)
  const isWhole = line.toString('latin1', 0, CHECKSUM_LENGTH) === checksum(text)
  return isWhole ? (JSON.parse(text.toString()) as DiskWrite) : undefined
}

/** The length of the checksum at the start of each line, including the space after it. */
const CHECKSUM_LENGTH = 9

const checksum = (text: string | Buffer): string => `${hash('sha1', text).slice(0, CHECKSUM_LENGTH - 1)} `

/** Writes the whole text to a file, and returns the number of bytes written. */
const writeAll = (file: number, text: string): number => {
  const bytes = Buffer.from(text)
  for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done)
  return bytes.length
}
