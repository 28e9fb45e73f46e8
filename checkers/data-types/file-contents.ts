/**
 * Checks the contents of files under writes and record appends, as in table 1 of Ghemawat et al., "The Google File
 * System",
 * 2003. A file is a list of cells. Each mutation fills `size` cells with its own number, so a cell identifies the
 *       mutation that wrote it.
 *
 * - `lost`: a region is not *defined*. An acknowledged mutation is missing from a cell in a later read, and no
 *   concurrent or later write has replaced it.
 * - `inconsistent`: two reads differ in a cell, although all writes to it had succeeded before both. Concurrent writes
 *   may interleave, but all clients must see the same result. After an indeterminate write, its cells may differ.
 * - `phantom`: a cell holds a record that no mutation could have put there.
 * - `duplicated`: a record is in a file twice. That is allowed, like padding, unless appends are exactly-once.
 *
 * O(reads × cells × mutations of a cell).
 */

import type { Checker, CheckerPlugin } from '../core/checker.ts'
import type { Key } from '../core/history/history.ts'
import { appendTo } from '../core/maps.ts'
import { withRules } from '../core/rule.ts'
import { fileRules } from '../rules/invariants.ts'
import { defineOptions } from '../shared/checker-options.ts'
import { defineRuleChecker, type KeyOperation, type RuleContext } from '../shared/rules.ts'

export interface FileMutation {
  /** Identifies the mutation within its file. The mutation writes this number into each of its cells. */
  readonly record: number
  readonly size: number
  /** The first cell to write. For an append, the system chooses the offset, so only the completion has it. */
  readonly offset?: number
}
type Cells = readonly (number | null)[]

export type FileCall =
  | { readonly f: 'append' | 'write'; readonly key?: Key; readonly value: FileMutation }
  /** A read is invoked with null and returns all cells of the file. Padding and holes are null. */
  | { readonly f: 'read'; readonly key?: Key; readonly value: Cells | null }

export interface FileOptions {
  readonly appends: 'at-least-once' | 'exactly-once'
  /**
   * How long (ms) a read may miss an acknowledged mutation, for example because the client has cached a stale replica's
   * address.
   */
  readonly staleMs: number
}

const isMutation = ({ record, size, offset = 0 }: FileMutation): boolean =>
  [record, size, offset].every(Number.isSafeInteger)

export const createFileContentsChecker = (options: FileOptions): Checker =>
  withRules(
    [
      fileRules.lost,
      fileRules.inconsistent,
      fileRules.phantom,
      options.appends === 'exactly-once' && fileRules.duplicated,
    ],
    defineRuleChecker<FileCall>(
      'file-contents',
      {
        append: ['{record, size}', isMutation],
        write: ['{record, size, offset}', (one: FileMutation) => isMutation(one) && 'offset' in one],
        read: ['a list of cells', Array.isArray],
      },
      (file) => {
        const byRecord = new Map(file.updates.map((one) => [one.value.record, one]))
        if (byRecord.size < file.updates.length) return 'two mutations have the same record'
        for (const read of file.reads) checkOrigins(file, read, byRecord, options)
        for (const [cell, mutations] of listMutationsByCell(file)) checkCell(file, cell, mutations, options)
        const lacksOffset = file.updates.some(({ outcome, value }) => outcome === 'ok' && value.offset === undefined)
        if (lacksOffset) return 'an append completed without its offset'
        const last = file.reads.at(-1)
        const unread = file.updates.find(
          (one) => one.outcome === 'ok' && !(last && file.precedes(one, last, options.staleMs)),
        )
        return unread && `no read is late enough to show whether ${file.name(unread)} is in the file`
      },
    ),
  )

type File = RuleContext<FileCall>

const checkOrigins = (
  { report, name, meter }: File,
  read: KeyOperation<Cells>,
  byRecord: ReadonlyMap<number, KeyOperation<FileMutation>>,
  { appends }: FileOptions,
): void => {
  const first = new Map<number, number>()
  for (const [cell, record] of read.value.entries()) {
    meter.step()
    if (record === null) continue
    if (!first.has(record)) first.set(record, cell)
    const source = byRecord.get(record)
    const { offset = first.get(record)!, size = 0 } = source?.value ?? {}
    const isInPlace = offset <= cell && cell < offset + size
    const holds = (): string => `${name(read)} has record ${record} in cell ${cell}`
    if (!source || source.outcome === 'fail' || source.start > read.end || (source.f === 'write' && !isInPlace))
      report('phantom', `${holds()}, where no mutation can have put it`, read, source)
    else if (!isInPlace && appends === 'exactly-once')
      report('duplicated', `${holds()}, although ${name(source)} put it at ${offset}`, read, source)
  }
}

const listMutationsByCell = ({ reads, updates, meter }: File) => {
  const length = reads.reduce((max, { value }) => Math.max(max, value.length), 0)
  const byCell = new Map<number, KeyOperation<FileMutation>[]>()
  for (const one of updates) {
    const { offset, size } = one.value
    if (offset === undefined || one.outcome === 'fail') continue
    // Cells outside the range of all reads are empty in every read, so checking one on each side is enough.
    const end = Math.min(offset + size, Math.max(offset, length) + 1)
    for (let cell = offset; cell < end; cell = Math.max(0, cell + 1)) {
      meter.step()
      meter.bytes += 50
      appendTo(byCell, cell, one)
    }
  }
  return byCell
}

const checkCell = (
  { reads, precedes, report, name, meter }: File,
  cell: number,
  mutations: readonly KeyOperation<FileMutation>[],
  { staleMs }: FileOptions,
): void => {
  /**
   * Reads that follow the same mutations, with none in progress, must agree on the cell. This map holds the first such
   * read for each number of completed mutations.
   */
  const settled = new Map<number, KeyOperation<Cells>>()
  const show = (read: KeyOperation<Cells>): string => `${name(read)} has ${read.value[cell] ?? 'nothing'}`
  for (const read of reads) {
    meter.step()
    const source = mutations.find(({ value }) => value.record === read.value[cell])
    const due = mutations.filter((one) => precedes(one, read, staleMs))
    const missing = due.findLast((one) => one !== source && (source?.f !== 'write' || precedes(source, one)))
    if (missing !== undefined) {
      const summary = `${show(read)} in cell ${cell}, although ${name(missing)} had put record ${missing.value.record} there`
      report('lost', summary, read, missing, source)
    } else if (due.length > 0 && mutations.every((one) => due.includes(one) || precedes(read, one))) {
      const other = settled.get(due.length) ?? read
      settled.set(due.length, other)
      if (other.value[cell] !== read.value[cell])
        report(
          'inconsistent',
          `after all writes to cell ${cell} had succeeded, ${show(other)} there, and ${show(read)}`,
          other,
          read,
          ...due,
        )
    }
  }
}

export default {
  summary: 'files hold every acknowledged record, and all clients see the same after successful writes',
  check: createFileContentsChecker({ appends: 'at-least-once', staleMs: 0 }),
  configurable: defineOptions(
    {
      appends: {
        type: 'choice',
        summary: 'whether a record may be in a file twice',
        choices: ['at-least-once', 'exactly-once'],
        default: 'at-least-once',
      },
      'stale-ms': {
        type: 'integer',
        summary: 'how long reads may miss an acknowledged mutation',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        default: 0,
      },
    },
    (given) =>
      createFileContentsChecker({
        appends: given.appends,
        staleMs: given['stale-ms'],
      }),
  ),
} satisfies CheckerPlugin
