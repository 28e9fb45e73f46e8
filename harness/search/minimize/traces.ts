/** Compares the system calls of two runs on virtual time. `supervisor/scheduler/turn.c` writes the traces. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { TRACE_FILE } from '../../../results/store.ts'

const NEWLINE = 10

/** Describes a line of a trace, which has the time, the job, the thread, the call and the digest. */
const describeCall = (trace: Buffer, start: number): string => {
  const end = trace.indexOf(NEWLINE, start)
  if (end === -1) return 'no call'
  const [ns, , thread, call] = trace.toString('latin1', start, end).split(' ')
  return `${call} by thread ${thread} at ${(Number(ns) / 1e9).toFixed(6)} s`
}

/** Names the first system call that differs. Returns undefined if the traces are equal. */
export const describeFirstDifference = (first: Buffer, second: Buffer): string | undefined => {
  if (first.equals(second)) return undefined
  let [number, start, previous] = [1, 0, 0]
  for (let at = 0; first[at] === second[at]; at++)
    if (first[at] === NEWLINE) [number, start, previous] = [number + 1, at + 1, start]
  const [one, other] = [describeCall(first, start), describeCall(second, start)]
  // The digest also covers what the nodes print. If only the digest differs, the call before has printed other bytes.
  return one === other
    ? `the nodes' output first differs at system call ${number - 1}: ${describeCall(first, previous)}`
    : `system call ${number} is ${one} in one replay, and ${other} in another`
}

/**
 * Compares the traces in the folders of some runs. Returns undefined if all are equal. Folders without a trace are
 * ignored.
 */
export const compareTraces = (folders: readonly string[]): string | undefined => {
  const [first, ...others] = folders.map((one) => join(one, TRACE_FILE)).filter(existsSync)
  if (first === undefined) return undefined
  const expected = readFileSync(first)
  for (const other of others) {
    const difference = describeFirstDifference(expected, readFileSync(other))
    if (difference !== undefined) return difference
  }
  return undefined
}
