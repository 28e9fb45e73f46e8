/** Checks that the clients set and read back the isolation level, against fake servers behind a pooler. */
import { createServer } from 'node:net'
import mysql from 'mysql2'
import { afterEach, expect, test } from 'vitest'
import { BrokenClient } from '../../harness/index.ts'
import { createLoopbackContext, Loopback } from '../../harness/testing/loopback.ts'
import { runTransaction } from './connection.ts'
import { Connection as MySqlConnection } from './mariadb/connection.ts'
import { Connection as PostgresConnection } from './postgres/connection.ts'

const loopback = new Loopback()
afterEach(() => loopback.stop())

const message = (type: string, body: string): Buffer => {
  const head = Buffer.alloc(5)
  head.write(type)
  head.writeInt32BE(body.length + 4, 1)
  return Buffer.concat([head, Buffer.from(body, 'latin1')])
}

const openPostgres = async (asked: string, reported: string, received: string[]) => {
  const idle = message('Z', 'I')
  const shown = [
    message('C', 'BEGIN\0'),
    message('T', `\0\x01level\0${'\0'.repeat(9)}\x19${'\0'.repeat(8)}`),
    message('D', `\0\x01\0\0\0${String.fromCharCode(reported.length)}${reported}`),
    message('C', 'SHOW\0'),
  ]
  const server = createServer((socket) =>
    socket.on('data', (data) => {
      if (data[0] === 'X'.charCodeAt(0)) return
      received.push(`${data}`)
      const answer = data.includes('BEGIN') ? shown : [message('C', 'COMMIT\0')]
      socket.write(Buffer.concat([...(received.length === 1 ? [message('R', '\0\0\0\0')] : answer), idle]))
    }),
  )
  const { node } = createLoopbackContext(await loopback.listen(server))
  return PostgresConnection.open(node, { isolation: asked, mayBePooled: true })
}

/** Like MariaDB 10, the server has no variable `transaction_isolation`. */
const openMySql = async (asked: string, reported: string, received: string[]) => {
  const column = { catalog: 'def', schema: '', table: '', orgTable: '', name: 'level', orgName: '' }
  const columns = [{ ...column, characterSet: 33, columnLength: 99, columnType: 253, flags: 0, decimals: 0 }]
  const server = createServer((stream) => {
    // The driver can play a server, but its types omit that.
    const peer: Record<string, (...values: unknown[]) => void> = mysql.createConnection({
      stream,
      isServer: true,
    } as never) as never
    const answer = (text: string): void => {
      received.push(text)
      if (text.includes('@@session.tx_isolation'))
        peer.writeTextResult!([{ level: reported.toUpperCase().replace(' ', '-') }], columns)
      else peer.writeOk!()
      peer._resetSequenceId!()
    }
    for (const event of ['query', 'stmt_prepare']) peer.on!(event, answer)
    peer.on!('error', () => {})
    const authCallback = (_: unknown, accept: () => void): void => {
      accept()
      peer._resetSequenceId!()
    }
    peer.serverHandshake!({
      protocolVersion: 10,
      serverVersion: '10',
      connectionId: 1,
      statusFlags: 2,
      characterSet: 8,
      capabilityFlags: 0xf7df,
      authCallback,
    })
  })
  const { node } = createLoopbackContext(await loopback.listen(server))
  return (await MySqlConnection.open(node, 60_000)).isolate(asked)
}

const databases = [
  ['PostgreSQL', openPostgres],
  ['MySQL', openMySql],
] as const

test.each(databases)('each transaction of %s names its level, and accepts a stronger one', async (_, open) => {
  const received: string[] = []
  const connection = await open('repeatable read', 'serializable', received)
  for (const value of [1, 2]) expect(await runTransaction(connection, async () => value)).toBe(value)
  connection.close()
  expect(received.filter((text) => text.includes('ISOLATION LEVEL repeatable read'))).toHaveLength(2)
  // PgBouncer refuses a connection with this setting.
  expect(received.join()).not.toContain('default_transaction_isolation')
})

test.each(databases)('a weaker level in %s breaks the client before the transaction does anything', async (_, open) => {
  const connection = await open('serializable', 'read committed', [])
  const error = await runTransaction(connection, () => Promise.reject(new Error('it ran'))).catch((thrown) => thrown)
  expect(error).toBeInstanceOf(BrokenClient)
  expect(error.message).toMatch(/asked for the isolation level serializable, but the server reports "read.committed"/i)
})
