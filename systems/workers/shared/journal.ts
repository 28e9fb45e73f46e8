/**
 * The journal of effects: one file on a volume that all workers share. The kernel orders appends, so the file gives a
 * total order without clocks. It needs no network, so a partition cannot hide an effect, and a completed append
 * survives a kill.
 */
import { fstatSync, openSync, readSync, writeSync } from 'node:fs'
import type { Effect, Json, Key } from '../../../harness/index.ts'

/** The clock of the effects. */
export const readJournalClock = (): number => Number(process.hrtime.bigint() / 1_000_000n)

export class EffectJournal {
  private readonly file: number
  private readonly byKey = new Map<Key, Effect[]>()
  private readonly lastSeqBy = new Map<string, number>()
  private readBytes = 0
  private count = 0

  constructor(path: string) {
    this.file = openSync(path, 'a+')
  }

  /** @returns the effect's `seq` */
  append(by: string, key: Key, type: string, value: Json): number {
    const ms = readJournalClock()
    // A kill can tear a write. The leading line break keeps the torn rest apart from the next entry.
    const line = Buffer.from(`\n${JSON.stringify([key, { ms, by, type, value }])}\n`)
    if (writeSync(this.file, line) < line.length) throw new Error('the journal is full')
    this.catchUp()
    return this.lastSeqBy.get(by)!
  }

  read(key: Key): readonly Effect[] {
    this.catchUp()
    return [...(this.byKey.get(key) ?? [])]
  }

  private catchUp(): void {
    const buffer = Buffer.alloc(fstatSync(this.file).size - this.readBytes)
    const bytes = buffer.subarray(0, readSync(this.file, buffer, 0, buffer.length, this.readBytes))
    const complete = bytes.lastIndexOf('\n') + 1
    this.readBytes += complete
    for (const line of bytes.toString('utf8', 0, complete).split('\n')) {
      const entry = parseEntry(line)
      if (entry === undefined) continue
      const [key, effect] = entry
      this.byKey.getOrInsert(key, []).push({ seq: ++this.count, ...effect })
      this.lastSeqBy.set(effect.by, this.count)
    }
  }
}

/** Returns undefined for a torn entry. Its writer died before `append` returned, so nothing depends on it. */
const parseEntry = (line: string): readonly [Key, Omit<Effect, 'seq'>] | undefined => {
  if (line === '') return undefined
  try {
    return JSON.parse(line)
  } catch {
    return undefined
  }
}
