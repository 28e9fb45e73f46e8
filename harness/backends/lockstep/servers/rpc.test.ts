/** What crosses the pipes between schism and the clients' process tree. */
import { once } from 'node:events'
import { expect, test } from 'vitest'
import { BrokenClient, DefiniteError, MalformedAnswer, Refused } from '../../../base/errors.ts'
import { outcomeOfError } from '../../../run/outcomes.ts'
import { type Methods, Rpc } from './rpc.ts'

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
  const classify = (thrown: unknown) =>
    outcomeOfError({ safe: new Set() }, { f: 'write', value: 1 }, thrown)
  const rpc = connect({ fail: (_: undefined) => Promise.reject(error) })
  expect(await rpc.call('fail', undefined).catch(classify)).toEqual(classify(error))
})

test('values that JSON lacks arrive unchanged', async () => {
  const values = [Number.NaN, undefined, 1n]
  expect(await connect({ echo: (value: unknown) => value }).call('echo', values)).toEqual(values)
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
