/** Many workloads share operation names. Each history must get the right model, or none. */
import { describe, expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { okEvents } from '../../checkers/testing/histories.ts'
import { inferModel } from './infer-model.ts'

/** A history of successful operations by one process, each with its argument and result. */
const history = (...operations: readonly (readonly [f: string, asked: unknown, told?: unknown])[]) =>
  History.from(operations.flatMap(([f, asked, told]) => okEvents(0, f, asked, told)))

describe('the model is inferred from the operations and their values', () => {
  test.each([
    ['a register', history(['write', 3], ['read', null, 3]), 'cas-register'],
    ['a register that lost its value', history(['write', 3], ['read', null]), 'cas-register'],
    ['a register whose read invocations repeat the result', history(['write', 3], ['read', 3]), 'cas-register'],
    ['a corrupt register', history(['write', 3], ['read', null, 77]), 'cas-register'],
    ['a register of maps', history(['write', { a: 1 }], ['read', null, { a: 1 }]), 'cas-register'],
    ['a register with only compare-and-set', history(['cas', [0, 1]], ['read', null, 1]), 'cas-register'],
    ['a register whose writes return a result', history(['write', 3, 'OK'], ['read', null, 3]), 'cas-register'],
    ['a store whose reads list all written values', history(['write', 1], ['read', null, [1]]), 'causal-reverse'],
    ['a table whose rows are all written together', history(['write', 1], ['read', null, [1, 1]]), 'dirty-read'],
    [
      'transactions with other operation names',
      history(['pay', [['append', 1, 2]]], ['peek', [['r', 1, null]], [['r', 1, [2]]]]),
      'list-append',
    ],
    ['a set', history(['add', 1], ['read', null, [1]]), 'set'],
    ['a set of pairs', history(['add', [1, 2]], ['read', null, [[1, 2]]]), 'set'],
    ['a counter', history(['add', 1], ['read', null, 1]), 'counter'],
    ['a bank', history(['transfer', { from: 0 }], ['read', null, { 0: 1 }]), 'bank'],
    ['a queue', history(['enqueue', 'a'], ['dequeue', null, 'a']), 'queue'],
    ['a register with deletes', history(['write', 3], ['delete', null]), 'cas-register'],
    ['strings with deletes', history(['put', 'a'], ['delete', null]), 'kv'],
    ['a set with deletes', history(['add', 1], ['delete', 1]), 'set'],
    ['a queue with peeks', history(['enqueue', 'a'], ['peek', null, 'a']), 'queue'],
    ['a stack with peeks', history(['push', 'a'], ['peek', null, 'a']), 'stack'],
    ['a heap with peeks', history(['insert', 1], ['peek', null, 1]), 'priority-queue'],
    ['a log with transactions', history(['assign', [1]], ['txn', [['send', 1, 2], ['poll']]]), 'log'],
    ['strings', history(['append', 'a'], ['get', null, 'a']), 'kv'],
    ['a mutex', history(['acquire', null], ['release', null]), 'mutex'],
    ['a mutex that says OK', history(['acquire', null, 'OK'], ['release', null]), 'mutex'],
    ['a lock that is named', history(['acquire', 'lock-1']), 'mutex'],
    ['a lock with tokens', history(['acquire', null, 5], ['release', null]), 'lock'],
    ['a lock with large tokens', history(['acquire', null, '9007199254740993']), 'lock'],
    ['a lock with tokens in a field', history(['acquire', null, { token: '7' }]), 'lock'],
    ['a lock with a lease', history(['acquire', { ttlMs: 100 }]), 'lock'],
    ['a lock with string tokens', history(['acquire', null, { token: 'b' }]), 'lock-safety'],
    ['a priority queue', history(['insert', 5], ['extract-min', null, 5]), 'priority-queue'],
    [
      'a register of maps whose keys became texts',
      history(['write', { 1: 2 }], ['read', null, { '"1"': 2 }]),
      'cas-register',
    ],
    ['transactions of registers', history(['txn', [['w', 1, 1]]]), 'multi-register'],
    ['transactions of lists', history(['txn', [['append', 1, 1]]]), 'list-append'],
  ])('the history of %s gets the matching model', (_, recorded, model) => {
    expect(inferModel('h', recorded)?.model).toBe(model)
  })
})

describe('inference fails unless both the operation names and the values fit a model', () => {
  test.each([
    ['values with versions', history(['write', [null, 9], [1, 9]], ['read', [null, null], [1, 9]])],
    ['reads that return only a version', history(['write', 'a', 1], ['read', null, 1])],
    ['reads that return strings after writes of numbers', history(['write', 3], ['read', null, '3'])],
    ['reads that test for a value', history(['write', 1], ['read', 1, true])],
    ['reads that name their key', history(['write', ['x', 1]], ['read', 'x', 1])],
    ['rows of several tables', history(['write', 5], ['read', null, [5, ['5_1', null]]])],
    ['inserts of pairs without a key', history(['insert', [null, 1]])],
    ['reads alone', history(['read', null, 5])],
    ['maps without transfers', history(['read', null, { 0: 12, 1: -2 }])],
    ['rows with times', history(['add', null, 1], ['read', null, [{ val: 1, sts: 5 }]])],
    ['messages with offsets', history(['enqueue', 'a'], ['dequeue', null, [0, 'a']])],
    ['numbers by key', history(['put', 1], ['get', null, 1])],
    ['a causal register', history(['read-init', null, 0], ['write', 1], ['read', null, 1])],
    ['transactions that increment', history(['txn', [['inc', 1, 1]]])],
  ])('no model is inferred for %s', (_, recorded) => {
    expect(() => inferModel('h', recorded)).toThrow(/^h: cannot infer the model: /)
  })

  test('the error names the closest models', () => {
    const recorded = history(['read-init', null, 0], ['write', 1])
    expect(() => inferModel('h', recorded)).toThrow(/fit no model \(closest: cas-register, /)
    expect(() => inferModel('h', history(['ship', 1]))).toThrow(/\(ship\) fit no model\. Choose one with --model/)
    expect(() => inferModel('h', history(['add', 1], ['read', null, 'x']))).toThrow(
      '(add, read) fit set, counter, but the values do not',
    )
  })
})

test('no model is inferred from a history without client operations', () => {
  const kill = { type: 'info', process: 'nemesis', f: 'kill', value: null } as const
  expect(inferModel('h', History.from([kill]))).toBeUndefined()
})
