/**
 * The logs of Cobra (Tan et al., OSDI 2020): a folder with a binary file `T….log` for each session. A record is a
 * letter and numbers of 64 bits: `S transaction`, `W write key value`, `R transaction write key value`,
 * `C transaction`. Keys and values are hashes. A read names the write that it saw, so the ID of a write serves as the
 * value.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { BinaryReader } from './binary.ts'
import { type FolderFormat, readWholeFile } from './folder-format.ts'
import { addSessions, type RegisterAccess, type Transaction } from './sessions.ts'

export const cobra: FolderFormat = {
  name: 'cobra',
  summary: "Cobra's logs T0.log, T1.log, …",
  recognises: (names) => names.some((name) => /^T\d+\.log$/.test(name)),
  recognisesFile: (head) => /^S\0{3}.{1,5}[RWC]/s.test(head),
  read: (folder, sink) => {
    const names = readdirSync(folder)
      .filter((name) => name.endsWith('.log'))
      .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    const versions = new Versions()
    const sessions = names.map((name) => {
      const path = join(folder, name)
      return readLog(new BinaryReader(path, readWholeFile(path)), versions)
    })
    versions.resolveReads()
    const numbers = names.map((name) => Number(/^T(0|[1-9]\d{0,8})\.log$/.exec(name)?.[1]))
    const isNumbered = numbers.every(Number.isInteger)
    addSessions(new Map(sessions.map((one, nth) => [isNumbered ? numbers[nth]! : nth, one])), sink)
  },
}

type Long = number | string

/** The transaction IDs that a read reports if it saw the initial state, or no row. */
const INITIAL: readonly Long[] = [0xbebeebee, 0xdeadbeef]
/** VeriStrong's logs give every write this ID, so only the values distinguish writes, and values can repeat. */
const ANY_WRITE = 0xabddefee

/** Links reads to writes: a read gets a write's value only if their key, transaction, write ID and value all match. */
class Versions {
  private readonly values = new Map<string, Long>()
  private readonly taken = new Set<string>()
  private readonly reads: ['r', Long, Long][] = []

  write(transaction: Long, write: Long, key: Long, value: Long): RegisterAccess {
    if (write === ANY_WRITE) return ['w', key, value]
    const full = describeVersion(transaction, write, value)
    const name = this.taken.has(`${key} ${write}`) ? full : write
    this.taken.add(`${key} ${write}`)
    if (!this.values.has(`${key} ${full}`)) this.values.set(`${key} ${full}`, name)
    return ['w', key, this.values.get(`${key} ${full}`)!]
  }

  read(transaction: Long, write: Long, key: Long, value: Long): RegisterAccess {
    if (INITIAL.includes(transaction)) return ['r', key, null]
    if (write === ANY_WRITE) return ['r', key, value]
    this.reads.push(['r', key, describeVersion(transaction, write, value)])
    return this.reads.at(-1)!
  }

  /**
   * Gives each read the value of the write that it saw. Call it after the last log, since any session may have the
   * write.
   */
  resolveReads(): void {
    for (const read of this.reads) read[2] = this.values.get(`${read[1]} ${read[2]}`) ?? read[2]
  }
}

const describeVersion = (transaction: Long, write: Long, value: Long): string =>
  `${value} (write ${write} of transaction ${transaction})`

const readLog = (reader: BinaryReader, versions: Versions): Transaction[] => {
  const transactions: Transaction[] = []
  while (reader.left > 0) transactions.push(readTransaction(reader, versions))
  return transactions
}

const readTransaction = (reader: BinaryReader, versions: Versions): Transaction => {
  const letter = (): string => String.fromCharCode(reader.byte('a record'))
  const long = (): Long => reader.signedBigEndian('the rest of a record')
  const first = letter()
  if (first !== 'S') throw reader.error(`found ${JSON.stringify(first)}: expected S, the start of a transaction`)
  const id = long()
  const accesses: RegisterAccess[] = []
  while (reader.left > 0) {
    const kind = letter()
    if (kind === 'W') accesses.push(versions.write(id, long(), long(), long()))
    else if (kind === 'R') accesses.push(versions.read(long(), long(), long(), long()))
    else if (kind !== 'C') throw reader.error(`found ${JSON.stringify(kind)}: expected R, W or C`)
    else if (long() === id) return { accesses, outcome: 'ok' }
    else throw reader.error(`found the commit of another transaction: expected that of ${id}`)
  }
  return { accesses, outcome: 'info' }
}
