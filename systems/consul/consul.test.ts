import { createServer } from 'node:http'
import { afterEach, describe, expect, it } from 'vitest'
import { DefiniteError, Refused, type RegisterCall } from '../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../harness/testing/loopback.ts'
import { ConsulError, toBase64 } from './api.ts'
import { openRegister } from './clients.ts'
import { classifyError } from './errors.ts'
import { findUnreadyReason } from './health.ts'

describe("Consul's errors", () => {
  it.each([
    'No cluster leader',
    'rpc error making call: node is not the leader',
    'rpc error getting client: failed to get conn: dial tcp 198.18.0.11:0->198.18.0.12:8300: connect: connection refused',
  ])('are definite if the request never reached the log: %s', (message) => {
    expect(classifyError(new ConsulError(message))).toBeInstanceOf(DefiniteError)
  })

  it.each(['rpc error making call: leadership lost while committing log', 'rpc error making call: EOF'])(
    'are indefinite if the request may be in the log: %s',
    (message) => {
      expect(classifyError(new ConsulError(message))).not.toBeInstanceOf(DefiniteError)
    },
  )
})

describe("Consul's compare-and-set", () => {
  const loopback = new Loopback()
  afterEach(() => loopback.stop())
  /** Opens a client of a fake server that returns `value` for every read and rejects every conditional write. */
  const open = async (value: number) => {
    const entry = {
      Key: 'register/1',
      Value: toBase64(String(value)),
      ModifyIndex: 7,
      LockIndex: 0,
    }
    const server = createServer(({ method }, answer) => answer.end(JSON.stringify(method === 'GET' ? [entry] : false)))
    return openRegister(createLoopbackContext(await loopback.listen(server)))
  }
  const call: RegisterCall = { f: 'cas', key: 1, value: [5, 6] }

  it('reports the actual value on a mismatch', async () => {
    const client = await open(4)
    const error = await failureOf(client, call)
    expect((error as Refused).value).toEqual([5, 6, 4])
    await client.close()
  })

  it('fails without reporting a value if the register changes after the read', async () => {
    const client = await open(5)
    const error = await failureOf(client, call)
    expect(error).toBeInstanceOf(DefiniteError)
    expect(error).not.toBeInstanceOf(Refused)
    await client.close()
  })
})

describe('a server of Consul', () => {
  const consul = { leader: 'false', leader_addr: '198.18.0.10:8300' }
  it.each([
    [consul, '2', undefined],
    [{ ...consul, leader_addr: '' }, '2', 'knows no leader'],
    [consul, '1', 'knows 1 of 2 other servers'],
  ])('is ready only if it knows the leader and all other servers (case %#)', (consul, num_peers, reason) => {
    expect(findUnreadyReason({ consul, raft: { num_peers } }, 3)).toBe(reason)
  })
})
