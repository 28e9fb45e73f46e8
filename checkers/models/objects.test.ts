import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { configureModel, type Model } from '../core/model.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import { parseHistoryLines } from '../testing/histories.ts'
import casRegister from './cas-register.ts'
import counter, { configure as counterFrom } from './counter.ts'
import kv from './kv.ts'
import lock from './lock.ts'
import multiRegister, { configure as multiRegisterFrom } from './multi-register.ts'
import mutex from './mutex.ts'
import priorityQueue from './priority-queue.ts'
import queue from './queue.ts'
import reentrantLock from './reentrant-lock.ts'
import set from './set.ts'
import stack from './stack.ts'

const judge = (model: Model, ...text: readonly string[]) =>
  linearizable(model)(parseHistoryLines(...text), unlimited).valid

describe('a counter', () => {
  test('may be read between two concurrent increments', () => {
    const text = ['0 invoke increment', '1 invoke increment', '2 invoke read', '2 ok read 1']
    expect(judge(counter, ...text, '0 ok increment', '1 ok increment')).toBe(true)
  })
  test('never shows more than was added', () => {
    expect(judge(counter, '0 invoke add 2', '1 invoke read', '1 ok read 3')).toBe(false)
  })
  test('decrements by 1 or by the given amount', () => {
    const text = ['0 invoke decrement', '0 ok decrement', '0 invoke decrement 3', '0 ok decrement']
    expect(judge(counter, ...text, '0 invoke read', '0 ok read -4')).toBe(true)
  })
  test('returns the new sum from add-and-get, but not from add', () => {
    expect(judge(counter, '0 invoke add 2', '0 ok add 2', '0 invoke add 2', '0 ok add 2')).toBe(true)
    const text = ['0 invoke add-and-get 2', '0 ok add-and-get 2', '0 invoke add-and-get 2']
    expect(judge(counter, ...text, '0 ok add-and-get 2')).toBe(false)
    expect(judge(counter, ...text, '0 ok add-and-get 4')).toBe(true)
  })
  test('can start at a configured value', () => {
    const text = ['0 invoke read', '0 ok read 7']
    expect(judge(counterFrom({ initial: 7 }), ...text)).toBe(true)
    expect(judge(counter, ...text)).toBe(false)
  })
  test('gives an unknown verdict for a fractional amount', () => {
    expect(judge(counter, '0 invoke add 0.5', '0 ok add 0.5')).toBe('unknown')
  })
})

// These histories follow Knossos' data/mutex/bad/etcd.edn: an acquire blocks until the mutex is free, and a release
// overlaps the next acquire.
describe('a mutex', () => {
  test('can be acquired while the previous release is still in progress', () => {
    const text = ['4 invoke acquire', '3 invoke acquire', '4 ok acquire', '4 invoke release']
    expect(judge(mutex, ...text, '3 ok acquire', '4 ok release')).toBe(true)
  })
  test('cannot be held by two processes at once', () => {
    const text = ['4 invoke acquire', '3 invoke acquire', '4 ok acquire', '3 ok acquire']
    expect(judge(mutex, ...text)).toBe(false)
    expect(judge(mutex, ...text, '4 invoke release', '4 ok release')).toBe(false)
  })
  test('can be released by any process, unlike a lock', () => {
    const text = ['0 invoke acquire', '0 ok acquire', '1 invoke release', '1 ok release']
    expect(judge(mutex, ...text)).toBe(true)
    expect(judge(lock, ...text)).toBe(false)
  })
  test('ignores a failed release', () => {
    const text = ['1 invoke release', '1 fail release !not-held', '0 invoke acquire', '0 ok acquire']
    expect(judge(mutex, ...text)).toBe(true)
  })
})

describe('a lock', () => {
  const held = ['0 invoke acquire', '0 ok acquire 33']
  test('must issue increasing fencing tokens', () => {
    const text = [...held, '0 invoke release', '0 ok release', '1 invoke acquire']
    expect(judge(lock, ...text, '1 ok acquire 34')).toBe(true)
    expect(judge(lock, ...text, '1 ok acquire 33')).toBe(false)
  })
  test('compares integer tokens exactly, even as strings or beyond 2^53, and cannot order other tokens', () => {
    const next = (first: string, second: string) => [
      '0 invoke acquire',
      `0 ok acquire ${first}`,
      '0 invoke release',
      '0 ok release',
      '1 invoke acquire',
      `1 ok acquire ${second}`,
    ]
    const [less, more] = ['"9007199254740992"', '"9007199254740993"']
    for (const model of [lock, reentrantLock]) {
      expect(judge(model, ...next(less, more))).toBe(true)
      expect(judge(model, ...next(more, less))).toBe(false)
      expect(judge(model, ...next('{"token":"9"}', '{"token":10}'))).toBe(true)
      expect(judge(model, ...next('{"token":"10"}', '{"token":"9"}'))).toBe(false)
      expect(judge(model, ...next('{"token":"a"}', '{"token":"b"}'))).toBe('unknown')
      expect(judge(model, ...next('"OK"', '"OK"'))).toBe(true)
    }
  })
  // Kleppmann, "How to do distributed locking" (2016): client 1 pauses, its lease expires, and client 2 gets token 34
  // while client 1 still believes that it holds the lock.
  test('cannot have two holders, even with increasing tokens', () => {
    expect(judge(lock, ...held, '1 invoke acquire', '1 ok acquire 34')).toBe(false)
  })
  test('may still be free after an acquire times out', () => {
    const text = ['0 invoke acquire', '0 info acquire !timeout', '1 invoke acquire']
    expect(judge(lock, ...text)).toBe(true)
    expect(judge(lock, ...text, '1 ok acquire 1')).toBe(true)
  })
  test('may be free after a release of unknown outcome', () => {
    const text = [...held, '0 invoke release', '0 info release !timeout', '1 invoke acquire']
    expect(judge(lock, ...text, '1 ok acquire 34')).toBe(true)
  })
})

// The formats of schism's own workload and of Jepsen's Hazelcast clients.
describe('the lock model reads histories in which', () => {
  const later = ['0 invoke release', '0 ok release', '1 invoke acquire {"ttlMs":2000}']
  test('the token is a field of the result', () => {
    const text = ['0 invoke acquire {"ttlMs":2000}', '0 ok acquire {"ttlMs":2000,"token":5}', ...later]
    expect(judge(lock, ...text, '1 ok acquire {"ttlMs":2000,"token":6}')).toBe(true)
    expect(judge(lock, ...text, '1 ok acquire {"ttlMs":2000,"token":4}')).toBe(false)
  })
  test('results name the client, and an acquire that timed out may belong to any client', () => {
    const text = ['0 invoke acquire "u1"', '0 info acquire "u1" !exception', '3 invoke release "u2"']
    const release = '3 ok release {"client":"n1","fence":0,"uid":"u2"}'
    expect(judge(lock, ...text, release)).toBe(true)
    const acquire = ['1 invoke acquire "u3"', '1 ok acquire {"client":"n2","fence":4,"uid":"u3"}']
    expect(judge(lock, ...acquire, '3 invoke release "u2"', release)).toBe(false)
  })
})

describe('a lock with a lease', () => {
  const at = (ms: number, process: number, type: 'invoke' | 'ok', f: string): EventInput => ({
    time: ms * 1e6,
    process,
    type,
    f,
    value: f === 'acquire' ? { ttlMs: 100 } : null,
  })
  const held = [at(0, 0, 'invoke', 'acquire'), at(5, 0, 'ok', 'acquire')]
  const second = (ms: number) => [at(50, 1, 'invoke', 'acquire'), at(ms, 1, 'ok', 'acquire')]
  const valid = (...events: readonly EventInput[]) => linearizable(lock)(History.from(events), unlimited).valid
  test('can be acquired by another process once the lease expires, but not before', () => {
    expect(valid(...held, ...second(99))).toBe(false)
    expect(valid(...held, ...second(100))).toBe(true)
  })
  test('may be released by a holder whose lease has expired', () => {
    const release = [at(110, 0, 'invoke', 'release'), at(111, 0, 'ok', 'release')]
    expect(valid(...held, ...second(100), ...release)).toBe(true)
  })
})

// As in Jepsen's model of Hazelcast's reentrant locks, the owner and the fence stay the same until the last release.
describe('a reentrant lock', () => {
  const twice = ['0 invoke acquire', '0 ok acquire 7', '0 invoke acquire', '0 ok acquire 7']
  const release = ['0 invoke release', '0 ok release']
  const next = ['1 invoke acquire', '1 ok acquire 8']
  test('can be reacquired by its holder, and is free only after one release per acquire', () => {
    expect(judge(reentrantLock, ...twice, ...release, ...release, ...next)).toBe(true)
    expect(judge(reentrantLock, ...twice, ...release, ...next)).toBe(false)
    expect(judge(lock, ...twice)).toBe(false)
  })
  test('keeps the same token when its holder acquires it again', () => {
    const text = [...twice.slice(0, 2), '0 invoke acquire']
    expect(judge(reentrantLock, ...text, '0 ok acquire 6')).toBe(false)
    expect(judge(reentrantLock, ...text, '0 ok acquire 8')).toBe(false)
  })
  test('gives the next holder a larger token', () => {
    const text = [...twice, ...release, ...release, '1 invoke acquire']
    expect(judge(reentrantLock, ...text, '1 ok acquire 7')).toBe(false)
  })
})

describe('a multi-register', () => {
  const zero = multiRegisterFrom({ initial: 0 })
  test('checks transactions in the format of Knossos', () => {
    // The beginning of Knossos' data/multi-register/good/multi-register.edn.
    const text = [
      '3 invoke txn [["read","x",null]]',
      '2 invoke txn [["read","x",null],["read","y",null]]',
      '4 invoke txn [["write","y",2]]',
      '1 invoke txn [["write","x",0]]',
      '3 ok txn [["read","x",0]]',
      '2 ok txn [["read","x",0],["read","y",0]]',
      '4 ok txn [["write","y",2]]',
      '1 ok txn [["write","x",0]]',
      '3 invoke txn [["read","x",null],["read","y",null]]',
    ]
    expect(judge(zero, ...text, '3 ok txn [["read","x",0],["read","y",2]]')).toBe(true)
    expect(judge(zero, ...text, '3 ok txn [["read","x",0],["read","y",0]]')).toBe(false)
    expect(judge(multiRegister, ...text)).toBe(false)
  })
  test('shows both writes of a transaction or neither', () => {
    const text = ['0 invoke txn [["w","x",1],["w","y",1]]', '1 invoke txn [["r","x"],["r","y"]]']
    expect(judge(multiRegister, ...text, '1 ok txn [["r","x",1],["r","y",1]]')).toBe(true)
    expect(judge(multiRegister, ...text, '1 ok txn [["r","x",1],["r","y",null]]')).toBe(false)
  })
  test('shows a transaction its own writes', () => {
    const text = '0 invoke txn [["w","x",1],["r","x"]]'
    expect(judge(multiRegister, text, '0 ok txn [["w","x",1],["r","x",1]]')).toBe(true)
    expect(judge(multiRegister, text, '0 ok txn [["w","x",1],["r","x",2]]')).toBe(false)
  })
  test('gives an unknown verdict if a transaction completes with different accesses', () => {
    const text = ['0 invoke txn [["r","x"]]', '0 ok txn [["r","y",1]]']
    expect(judge(multiRegister, ...text)).toBe('unknown')
  })
})

describe('the initial state', () => {
  const initialStates: readonly (readonly [Model, unknown, ...string[]])[] = [
    [queue, ['a', 'b'], '0 invoke dequeue', '0 ok dequeue "a"'],
    [stack, ['a', 'b'], '0 invoke pop', '0 ok pop "b"'],
    [priorityQueue, [3, 1, 2], '0 invoke extract-min', '0 ok extract-min 1'],
    [set, [1, 2], '0 invoke read', '0 ok read [2,1]'],
    [counter, 7, '0 invoke read', '0 ok read 7'],
    [kv, 'xy', '0 invoke get', '0 ok get "xy"'],
    [casRegister, 0, '0 invoke read', '0 ok read 0'],
    [multiRegister, { x: 1 }, '0 invoke txn [["r","x"]]', '0 ok txn [["r","x",1]]'],
    [mutex, true, '0 invoke release', '0 ok release'],
    [lock, 0, '0 invoke release', '0 ok release'],
  ]
  for (const [model, initial, ...text] of initialStates) {
    test(`of a ${model.name} can be set to ${JSON.stringify(initial)}`, () => {
      expect(judge(configureModel(model, { initial }), ...text)).toBe(true)
      expect(judge(model, ...text)).toBe(false)
    })
    test(`of a ${model.name} can be set to ${JSON.stringify(initial)} for a single key`, () => {
      const of = (key: string) => text.map((line) => line.replace(/^(\d \w+ [\w-]+)/, `$1@${key}`))
      const model1 = configureModel(model, { initials: { x: initial } })
      expect(judge(model1, ...of('x'))).toBe(true)
      expect(judge(model1, ...of('y'))).toBe(false)
    })
  }
  test('is rejected if it has the wrong type for the model', () => {
    expect(() => configureModel(queue, { initial: 7 })).toThrow('expected a list of elements')
    expect(() => configureModel(counter, { initial: 'x' })).toThrow('expected a whole number')
    expect(() => configureModel(mutex, { initial: 3 })).toThrow('expected true where it is held')
    expect(() => configureModel(lock, { initial: [3] })).toThrow('expected the process that holds')
  })
})
