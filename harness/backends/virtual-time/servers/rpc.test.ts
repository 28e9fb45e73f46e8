/** What crosses the pipes between schism and the clients' process tree. */
import { once } from 'node:events'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BrokenClient, DefiniteError, Refused } from '../../../base/errors.ts'
import { MalformedAnswer } from '../../../base/malformed-answer.ts'
import { outcomeOfError } from '../../../run/outcomes.ts'
import { type Methods, Rpc } from './rpc.ts'

const toAscii = (line: string): string => Buffer.from(line).toString('ascii')

const connect = <M extends Methods>(methods: M): Rpc<M> => {
  const caller: Rpc<M> = new Rpc({}, (line) => other.receive(line))
  const other = new Rpc(methods, (line) => caller.receive(line))
  return caller
}

test.each([
  new Refused([1, 2]),
  new DefiniteError('no leader'),
  new DefiniteError('rolled back', { cause: new MalformedAnswer('x', 'a number') }),
  Object.assign(new Error('read failed'), { code: 'ECONNRESET' }),
  'no error object',
])('an operation has the same outcome as if its client had thrown %s here', async (error) => {
  const classify = (thrown: unknown) => outcomeOfError({ safe: new Set() }, { f: 'write', value: 1 }, thrown)
  const rpc = connect({ fail: (_: undefined) => Promise.reject(error) })
  expect(await rpc.call('fail', undefined).catch(classify)).toEqual(classify(error))
})

test('values that JSON lacks arrive unchanged', async () => {
  const values = [Number.NaN, undefined, 1n, -0, Buffer.from('a'), new Date(0), { $v8: 'a' }]
  expect(await connect({ echo: (value: unknown) => value }).call('echo', values)).toEqual(values)
})

test('any data arrives unchanged through a pipe of ASCII', async () => {
  const echo = (value: unknown) => value
  const caller: Rpc<{ echo: typeof echo }> = new Rpc({}, (line) => other.receive(toAscii(line)))
  const other = new Rpc({ echo }, (line) => caller.receive(toAscii(line)))
  const data = fc.anything({ withBigInt: true, withMap: true, stringUnit: 'binary' })
  await fc.assert(
    fc.property(data, async (value) => {
      expect(await caller.call('echo', value)).toEqual(value)
    }),
  )
})

test.each([
  ['an integer that is stored as a double', [19], [19, 0.5].slice(0, 1)],
  ['a string with two bytes for each letter', 'a'.repeat(20), `${'a'.repeat(20)}€`.slice(0, 20)],
  ['an array that had holes', [1, 2], Object.assign(new Array(2), [1, 2])],
])('the bytes of a call do not depend on how V8 stores a value: %s', (_, usual, equal) => {
  const encode = (argument: unknown): string[] => {
    const lines: string[] = []
    void new Rpc({}, (line) => lines.push(line)).call('echo', argument as never)
    return lines
  }
  expect(encode(equal)).toEqual(encode(usual))
})

test('a client that returns a function is broken', async () => {
  const rpc = connect({ read: (_: undefined) => () => 1 })
  await expect(rpc.call('read', undefined)).rejects.toThrow(BrokenClient)
})

test('an abort reaches the method', async () => {
  const rpc = connect({
    wait: (_: undefined, signal) => once(signal, 'abort').then(() => 'aborted'),
  })
  const abort = new AbortController()
  const waiting = rpc.call('wait', undefined, abort.signal)
  abort.abort()
  expect(await waiting).toBe('aborted')
})
