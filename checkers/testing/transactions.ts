/**
 * A compact notation for transactions, as in Elle's tests. "ax1ry12" appends 1 to x and reads y = [1 2]; "wx1ry2"
 * writes 1 to x and reads y = 2; "rx" reads x = null. Keys are letters, and list elements are digits.
 */
import { type EventInput, History } from '../core/history/history.ts'
import type { DataType } from '../transactions/isolation/initial.ts'

export type MicroOperation = readonly [f: string, key: string, value: unknown]

/** A transaction with its completion type and its process. The type `none` means that it never completes. */
export interface Txn {
  readonly text: string
  readonly type?: 'ok' | 'fail' | 'info' | 'none'
  readonly process?: number
}

/** Parses the compact notation. */
export const parseMicroOperations = (type: DataType, text: string): readonly MicroOperation[] =>
  [...text.matchAll(/([arw])([a-z])(\d*)/g)].map(([, f, key, digits]) => {
    if (f === 'a') return ['append', key!, Number(digits)]
    if (f === 'w') return ['w', key!, Number(digits)]
    if (digits === '') return ['r', key!, null]
    return ['r', key!, type === 'list-append' ? [...digits!].map(Number) : Number(digits)]
  })

/** Returns a transaction as it appears in its invocation, with the results of all reads set to null. */
export const toInvocationValue = (value: readonly MicroOperation[]): readonly MicroOperation[] =>
  value.map(([f, key, given]) => [f, key, f === 'r' ? null : given])

/** Returns history builders for one data type. */
export const createHistoryBuilders = (type: DataType) => {
  const event = ({ text, process }: Txn, at: number, kind: EventInput['type']): EventInput => {
    const value = parseMicroOperations(type, text)
    const recorded = kind === 'ok' ? value : toInvocationValue(value)
    return { type: kind, process: process ?? at, f: 'txn', value: recorded }
  }
  const completionEvents = (txn: Txn, at: number): EventInput[] =>
    txn.type === 'none' ? [] : [event(txn, at, txn.type ?? 'ok')]
  return {
    /** Builds a history in which all transactions begin before any completes. By default, each has its own process. */
    concurrent: (...txns: readonly (Txn | string)[]): History => {
      const all = txns.map(toTxn)
      return History.from([
        ...all.map((txn, at) => event(txn, at, 'invoke')),
        ...all.flatMap((txn, at) => completionEvents(txn, at)),
      ])
    },
    /** Builds a history in which each transaction completes before the next one begins. */
    oneByOne: (...txns: readonly (Txn | string)[]): History =>
      History.from(txns.map(toTxn).flatMap((txn, at) => [event(txn, at, 'invoke'), ...completionEvents(txn, at)])),
  }
}

const toTxn = (txn: Txn | string): Txn => (typeof txn === 'string' ? { text: txn } : txn)

export const fail = (text: string): Txn => ({ text, type: 'fail' })
export const info = (text: string): Txn => ({ text, type: 'info' })
export const by = (process: number, text: string): Txn => ({ text, process })
