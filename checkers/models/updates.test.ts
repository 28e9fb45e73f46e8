/** Tests deletes, peeks, and the results that updates may return. */
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import type { Model } from '../core/model.ts'
import { createCounterChecker } from '../data-types/counter/index.ts'
import { createSetChecker } from '../data-types/set/index.ts'
import { totalQueueChecker } from '../data-types/total-queue/index.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import { parseHistoryLines } from '../testing/histories.ts'
import casRegister from './cas-register.ts'
import counter from './counter.ts'
import directory from './directory.ts'
import kv from './kv.ts'
import multiRegister from './multi-register.ts'
import priorityQueue from './priority-queue.ts'
import queue from './queue.ts'
import register from './register.ts'
import set from './set.ts'
import stack from './stack.ts'

/** Checks a sequential history. `write 1 -> 2` completes with 2; `write 1` completes with 1. */
const judge = (check: Checker, ...operations: readonly string[]) => {
  const events = operations.flatMap((operation) => {
    const [call, result] = operation.split(' -> ')
    return [`0 invoke ${call}`, `0 ok ${result === undefined ? call : `${call!.split(' ')[0]} ${result}`}`]
  })
  return check(parseHistoryLines(...events), unlimited)
}

/** The register model without its columnar fast path, so that the checker uses the general search. */
const { registers: _, ...searchedRegister } = casRegister

describe('a read after a delete finds nothing in a', () => {
  test.each<readonly [string, Model, string, string, string, string]>([
    ['register', register, 'write 1', 'delete', 'read -> null', 'read -> 1'],
    ['cas-register', casRegister, 'write 1', 'delete', 'cas [null, 2]', 'cas [1, 2]'],
    ['searched register', searchedRegister, 'write 1', 'delete', 'read -> null', 'read -> 1'],
    ['kv', kv, 'put "a"', 'delete', 'get -> null', 'get -> "a"'],
    ['set', set, 'add 1', 'delete 1', 'read -> []', 'read -> [1]'],
    ['directory', directory, 'create ["a", 1]', 'delete "a"', 'list -> {}', 'list -> {"a": 1}'],
    [
      'multi-register',
      multiRegister,
      'txn [["w", 0, 1]]',
      'txn [["delete", 0]]',
      'txn [["r", 0, null]]',
      'txn [["r", 0, 1]]',
    ],
  ])('%s', (_name, model, write, remove, right, wrong) => {
    expect(judge(linearizable(model), write, remove, right).valid).toBe(true)
    expect(judge(linearizable(model), write, remove, wrong).valid).toBe(false)
  })
})

test('a delete with an argument is rejected, because the argument may be a key or a condition', () => {
  for (const model of [casRegister, searchedRegister, kv] as readonly Model[])
    expect(judge(linearizable(model), 'delete "x"')).toMatchObject({
      reason: expect.stringContaining('operation 0: delete of "x": expected no value'),
    })
})

describe('a peek returns the next element and leaves it in a', () => {
  test.each<readonly [string, Model, string, string, number]>([
    ['queue', queue, 'enqueue', 'dequeue', 2],
    ['stack', stack, 'push', 'pop', 3],
    ['priority-queue', priorityQueue, 'insert', 'extract-min', 1],
  ])('%s', (_name, model, insert, remove, next) => {
    const filled = [2, 1, 3].map((element) => `${insert} ${element}`)
    for (const peeked of [1, 2, 3, 4, null]) {
      const verdict = judge(linearizable(model), 'peek', ...filled, `peek -> ${peeked}`, `${remove} -> ${next}`)
      expect(verdict.valid).toBe(peeked === next)
    }
  })

  test('queue checked by total-queue, which ignores order', () => {
    const around = (peek: string) => judge(totalQueueChecker, 'enqueue 1', peek, 'dequeue -> 1', 'dequeue')
    expect(around('peek -> 1').valid).toBe(true)
    expect(around('peek -> 2')).toMatchObject({ anomalies: [{ type: 'unexpected' }] })
    expect(judge(totalQueueChecker, 'enqueue 1', 'peek -> 1', 'dequeue').valid).toBe(false)
  })
})

describe('an update that completes with an unexpected value gives an unknown verdict:', () => {
  test.each<readonly [string, Checker, string]>([
    ['write 1', linearizable(casRegister), 'read -> 1'],
    ['write 1', linearizable(searchedRegister), 'read -> 1'],
    ['write {"a": [1]}', linearizable(register), 'read -> {"a": [1]}'],
    ['delete', linearizable(register), 'read'],
    ['cas [null, 1]', linearizable(casRegister), 'read -> 1'],
    ['cas [null, 1]', linearizable(searchedRegister), 'read -> 1'],
    ['put "a"', linearizable(kv), 'get -> "a"'],
    ['append "a"', linearizable(kv), 'get -> "a"'],
    ['add 1', linearizable(counter), 'read -> 1'],
    ['increment', linearizable(counter), 'read -> 1'],
    ['add 1', linearizable(set), 'read -> [1]'],
    ['enqueue 1', linearizable(queue), 'dequeue -> 1'],
    ['create ["a", 1]', linearizable(directory), 'list -> {"a": 1}'],
    ['add 1', createCounterChecker({}), 'read -> 1'],
    ['add 1', createSetChecker({}), 'read -> [1]'],
    ['enqueue 1', totalQueueChecker, 'dequeue -> 1'],
  ])('%s is accepted only with a plain acknowledgement (case %#)', (update, check, read) => {
    for (const result of ['7', '[null, 2]', '[null, 1, 5]'])
      expect(judge(check, `${update} -> ${result}`, read)).toMatchObject({
        valid: 'unknown',
        reason: expect.stringMatching(/operation 0: .* completed with .*: expected the value/),
      })
    for (const result of ['', ' -> null', ' -> true', ' -> "OK"'])
      expect(judge(check, update + result, read).valid).toBe(true)
  })

  test('a compare-and-set that succeeds with false', () => {
    expect(judge(linearizable(casRegister), 'cas [null, 1] -> false').valid).toBe('unknown')
  })
})
