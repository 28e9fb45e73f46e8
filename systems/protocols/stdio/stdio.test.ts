/** Tests client programs that follow or violate the protocol, and the outcomes and errors that result. */

import { randomInt } from 'node:crypto'
import { execa } from 'execa'
import { describe, expect, test } from 'vitest'
import {
  BrokenClient,
  DefiniteError,
  MalformedAnswer,
  type Refused,
  type RegisterCall,
  type Target,
  UsageError,
} from '../../../harness/index.ts'
import { createLoopbackContext } from '../../../harness/testing/loopback.ts'
import stdio from './index.ts'

const never = new AbortController().signal

const targetOf = (argument: string, timeoutMs = 200): Target => ({
  ...createLoopbackContext(7),
  environment: {},
  command: [],
  argument,
  timeoutMs,
})

/** A shell client program that runs `init` at startup and `answer` for each request. */
const answering = (answer: string, init = printJson({ type: 'init_ok' })): string =>
  `read -r init; ${init}; while read -r request; do ${answer}; done`

/** A shell command that prints a message. */
const printJson = (message: object): string => `echo '${JSON.stringify(message)}'`

const read: RegisterCall = { f: 'read', key: 1, value: null }
const write: RegisterCall = { f: 'write', key: 1, value: 5 }

/** Runs one operation with a timeout of `ms`, and returns its value or error. */
const runOperation = async (command: string, call: RegisterCall, ms = 60_000): Promise<unknown> => {
  const client = await stdio.clients.register(targetOf(command, 2000))
  const outcome = client.invoke(call, AbortSignal.timeout(ms)).catch((error: unknown) => error)
  // Close without waiting for the operation, as the harness does after a timeout.
  await client.close()
  return outcome
}

describe('a client program', () => {
  test('can name the node that served a request', async () => {
    const program = answering(printJson({ id: 1, type: 'ok', served_by: 'n1' }))
    const client = await stdio.clients.register(targetOf(program, 2000))
    await client.invoke(write, never)
    expect(client.servedBy?.()).toBe('n1')
    await client.close()
  })

  test('is broken if it names an unknown node', async () => {
    const program = answering(printJson({ id: 1, type: 'ok', served_by: 'n9' }))
    expect(await runOperation(program, write)).toBeInstanceOf(BrokenClient)
  })

  test.each([
    [
      'list-append',
      'txn',
      [
        ['append', 1, 4],
        ['r', 1, null],
      ],
      [
        ['append', 1, 4],
        ['r', 1, [4]],
      ],
      [
        ['append', 1, 4],
        ['r', 2, [4]],
      ],
    ],
    ['rw-register', 'txn', [['r', 1, null]], [['r', 1, 3]], [['r', 1, '3']]],
    ['queue', 'dequeue', null, 7, '7'],
    ['set', 'read', null, [7], null],
    ['lock', 'acquire', { ttlMs: 5 }, 7, 'seven'],
  ] as const)(
    'for %s has its valid response accepted, and is reported as broken after an invalid one',
    async (type, f, value, right, wrong) => {
      const invoke = async (answer: unknown) => {
        const client = await stdio.clients[type](targetOf(answering(printJson({ id: 1, type: 'ok', value: answer }))))
        return client.invoke({ f, value } as never, never).finally(() => client.close())
      }
      expect(await invoke(right)).toEqual(type === 'lock' ? { ttlMs: 5, token: 7 } : right)
      await expect(invoke(wrong)).rejects.toThrow(BrokenClient)
    },
  )

  test('can return any value that it read, or report the value as malformed', async () => {
    const read = async (answer: object) => {
      const client = await stdio.clients.register(targetOf(answering(printJson({ id: 1, ...answer }))))
      return client.invoke({ f: 'read', value: null }, never).finally(() => client.close())
    }
    expect(await read({ type: 'ok', value: 'rubbish' })).toBe('rubbish')
    await expect(read({ type: 'malformed', value: 'x' })).rejects.toThrow(MalformedAnswer)
  })

  test.each([true, false])('can answer a leader query with %s', async (value) => {
    expect(await stdio.isPrimary(targetOf(answering(printJson({ id: 1, type: 'ok', value }))))).toBe(value)
  })

  test('receives the node addresses in its init message', async () => {
    const error = await stdio.clients
      .register(targetOf(answering(':', 'echo "$init" >&2; exit 1')))
      .catch((error: Error) => error)
    expect(JSON.parse((error as Error).message.split('\n')[1]!)).toEqual({
      type: 'init',
      version: 1,
      data_type: 'register',
      node: { name: 'n1', host: '127.0.0.1', port: 7 },
      nodes: [{ name: 'n1', host: '127.0.0.1', port: 7 }],
      timeout_ms: 200,
    })
  })

  test('receives each request as one line of JSON', async () => {
    const error = await runOperation(answering('echo "$request" >&2; exit 1'), write)
    expect(JSON.parse((error as Error).message.split('\n')[1]!)).toEqual({ id: 1, ...write })
  })

  test('reports an operation as ok, fail or info', async () => {
    const reply = (message: object) => answering(printJson({ id: 1, ...message }))
    expect(await runOperation(reply({ type: 'ok', value: 7 }), read)).toBe(7)
    expect(await runOperation(reply({ type: 'ok', value: null }), read)).toBeNull()
    expect(await runOperation(reply({ type: 'ok' }), write)).toBe(5)
    const failed = await runOperation(reply({ type: 'fail', error: 'no quorum' }), write)
    expect(failed).toEqual(new DefiniteError('no quorum'))
    const unsure = await runOperation(reply({ type: 'info', error: 'reset' }), write)
    expect(unsure).toEqual(new Error('reset'))
    const refused = await runOperation(reply({ type: 'fail', saw: 6 }), {
      ...write,
      f: 'cas',
      value: [1, 2],
    })
    expect((refused as Refused).value).toEqual([1, 2, 6])
  })

  test('that cannot connect is not considered broken', async () => {
    const command = answering(':', printJson({ type: 'init_error', error: 'refused' }))
    const error = await stdio.clients.register(targetOf(command)).catch((error) => error)
    expect(error).toEqual(new Error('refused'))
  })

  test.each([
    ['prints garbage', 'echo Traceback: boom', /printed "Traceback: boom": expected one JSON/],
    ['answers with the wrong request ID', printJson({ id: 99, type: 'ok' }), /expected id 1/],
    ['answers with an unknown type', printJson({ id: 1, type: 'done' }), /expected type ok, fail, info or malformed/],
    ['returns a number as a string', printJson({ id: 1, type: 'ok', value: '7' }), /answered read with/],
    ['prints to stderr and exits', 'echo out of cheese >&2; exit 3', /ended with exit code 3\n {2}out of cheese/],
    ['dies of a signal', 'kill -SEGV $$', /ended with (SIGSEGV|exit code 139)\n/],
    [
      'sends a response without a request',
      `${printJson({ id: 1, type: 'ok', value: 1 })}; ${printJson({ id: 1 })}`,
      /when nothing was asked|expected id 2/,
    ],
  ])('that %s is reported as broken', async (_, answer, message) => {
    const client = await stdio.clients.register(targetOf(answering(answer)))
    const first = await client.invoke(read, never).catch((error: unknown) => error)
    const error = first instanceof Error ? first : await client.invoke(read, never).catch((error) => error)
    await client.close()
    expect(error).toBeInstanceOf(BrokenClient)
    expect((error as Error).message).toMatch(/^the client program read -r init.* \(for n1\) /)
    expect((error as Error).message).toMatch(message)
  })

  test('that answers init incorrectly is reported as broken', async () => {
    const command = answering(':', printJson({ type: 'hello' }))
    const error = await stdio.clients.register(targetOf(command)).catch((error) => error)
    expect(error).toBeInstanceOf(BrokenClient)
    expect(error.message).toMatch(/expected init_ok/)
  })

  test('is reported as broken if it hangs, but not if it is merely late', async () => {
    const late = answering(`sleep 0.1; ${printJson({ id: 1, type: 'ok' })}`)
    expect(await runOperation(late, write, 20)).toBe(5)
    const hung = await runOperation(answering(':'), write, 20)
    expect(hung).toBeInstanceOf(BrokenClient)
    expect((hung as Error).message).toMatch(/did not answer .* in time/)
  })

  test('is killed together with its child processes', async () => {
    const mark = `${process.pid}.${randomInt(1_000_000)}`
    const hung = await runOperation(answering(`sleep 60.${mark} | cat`), write, 20)
    expect(hung).toBeInstanceOf(BrokenClient)
    const left = () => execa('pgrep', ['-f', `sleep 60.${mark}`], { reject: false })
    await expect.poll(async () => (await left()).stdout).toBe('')
  })

  test('that does not exist causes a usage error', async () => {
    const error = await stdio.ready(targetOf('no-such-program --at-all')).catch((error) => error)
    expect(error).toBeInstanceOf(UsageError)
    expect(error.message).toMatch(/no-such-program.*not found/)
  })

  test('that answers init is ready', () => stdio.ready(targetOf(answering(':'))))
})

test('the next program of a session gets the token of the last answer', async () => {
  const first = printJson({ id: 1, type: 'ok', value: 1, session_token: { index: 7 } })
  const second = printJson({ id: 1, type: 'ok', value: 2 })
  const program = answering(`case "$request" in *'"session_token":{"index":7}'*) ${second};; *) ${first};; esac`)
  const target = { ...targetOf(program, 60_000), session: new Map() }
  for (const expected of [1, 2, 2]) {
    const client = await stdio.clients.register(target)
    expect(await client.invoke(read, never)).toBe(expected)
    await client.close()
  }
})
