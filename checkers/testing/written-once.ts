/** Generates test histories of random transactions on three registers. Each register is written at most once. */
import * as fc from 'fast-check'
import { type EventInput, History } from '../core/history/history.ts'
import { parseMicroOperations, toInvocationValue } from './transactions.ts'

/** Random histories in which each read returns 1 or nil. Some transactions fail, and some stay open until the end. */
export const writtenOnceHistories: fc.Arbitrary<History> = fc
  .array(
    fc.record({
      process: fc.nat(2),
      reads: fc.subarray(['x', 'y', 'z']),
      seen: fc.array(fc.boolean(), { minLength: 3, maxLength: 3 }),
      writes: fc.subarray(['x', 'y', 'z'], { maxLength: 1 }),
      type: fc.constantFrom<('ok' | 'fail')[]>('ok', 'ok', 'ok', 'fail'),
      overlaps: fc.boolean(),
    }),
    { minLength: 2, maxLength: 7 },
  )
  .map((transactions) => {
    const written = new Set<string>()
    const open = new Set<number>()
    const all: EventInput[] = []
    const late: EventInput[] = []
    for (const { process: thread, reads, seen, writes, type, overlaps } of transactions) {
      const process = open.has(thread) ? thread + 10 * (all.length + 1) : thread
      const fresh = writes.filter((key) => !written.has(key))
      if (type !== 'fail') for (const key of fresh) written.add(key)
      const text = [...reads.map((key, at) => `r${key}${seen[at] ? 1 : ''}`), ...fresh.map((key) => `w${key}1`)]
      const value = parseMicroOperations('rw-register', text.join(' '))
      all.push({ process, type: 'invoke', f: 'txn', value: toInvocationValue(value) })
      const completion: EventInput = { process, type, f: 'txn', value }
      if (overlaps) open.add(process)
      if (overlaps) late.push(completion)
      else all.push(completion)
    }
    return History.from([...all, ...late])
  })
