/**
 * `schism cluster`, as a test in another language uses it. `npm run acceptance shop` runs such tests with pytest and
 * Go.
 */

import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { jsonOutputSchemas } from '../../../results/archive/documents.ts'
import { SCHISM } from '../../testing/shop.ts'

const compose = join(import.meta.dirname, '../../../examples/compose/docker-compose.yml')

/** Sends one command to Redis, and returns the first piece of its answer. */
const askRedis = async (address: string, command: string): Promise<string> => {
  const [host = '', port] = address.split(':')
  const socket = connect({ host, port: Number(port) })
  socket.write(`${command}\r\n`)
  return String(await once(socket, 'data', { signal: AbortSignal.timeout(5000) }).finally(() => socket.destroy()))
}

test('a caller injects a fault, records calls, gets a verdict, and leaves nothing behind when it is killed', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-http-'))
  // The caller is a grandparent, as with npx, so only the pipe tells that it has gone.
  const command = JSON.stringify(`${SCHISM} cluster --compose ${compose}; true`)
  const start = `require('child_process').spawn(${command}, { shell: true, stdio: ['pipe', 1, 2] })`
  const caller = execa(process.execPath, ['-e', start], { cwd, reject: false })
  onTestFinished(() => {
    caller.kill('SIGKILL')
    rmSync(cwd, { recursive: true, force: true })
  })
  const ended = caller.then(({ stderr }) => Promise.reject(new Error(stderr)))
  const [line] = await Promise.race([once(createInterface(caller.stdout), 'line'), ended])
  const { url, token } = JSON.parse(line)
  expect(jsonOutputSchemas.cluster!.safeParse(JSON.parse(line)).error).toBeUndefined()
  const send = async (request: string, body?: object, key = token) => {
    const [method = '', path] = request.split(' ')
    const headers = { authorization: `Bearer ${key}` }
    const response = await fetch(url + path, {
      method,
      headers,
      body: JSON.stringify(body) ?? null,
    })
    return { status: response.status, ...Object(await response.json()) }
  }
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:/)
  expect(await send('GET /nodes', undefined, 'guess')).toMatchObject({ status: 401 })
  expect(await send('POST /faults', { fault: 'kill:rediss' })).toMatchObject({
    status: 400,
    error: expect.stringContaining('rediss'),
  })
  expect(await send('GET /node')).toMatchObject({
    status: 404,
    error: expect.stringContaining('GET /nodes'),
  })
  const address = (await send('GET /nodes')).redis.addresses[6379]
  const container = (await send('POST /nodes/redis/exec', { argv: ['cat', '/proc/self/mountinfo'] })).output
  const id = /containers\/(\w{64})\//.exec(container)![1]!

  const write = await send('POST /calls', { f: 'write', value: 1, client: 'a' })
  expect(await askRedis(address, 'SET x 1')).toBe('+OK\r\n')
  await send(`POST /calls/${write.id}`, { outcome: 'ok' })
  const read = async (): Promise<unknown> => {
    const call = await send('POST /calls', { f: 'read', client: 'a' })
    const value = (await askRedis(address, 'GET x')).startsWith('$-1') ? null : 1
    await send(`POST /calls/${call.id}`, { outcome: 'ok', value })
    return send('POST /check', { model: 'register' })
  }
  expect(await read()).toMatchObject({ outcome: 'valid' })

  const kill = await send('POST /faults', { fault: 'kill:redis' })
  expect(kill).toMatchObject({ status: 200, targets: ['redis'], evidence: { held: true } })
  await expect(askRedis(address, 'PING')).rejects.toThrow()
  await send(`DELETE /faults/${kill.id}`)
  await send('POST /ready')
  // This Redis keeps nothing on disk.
  const verdict = Object(await read())
  expect(verdict.outcome).toBe('violation')
  expect(existsSync(join(cwd, verdict.report)) || existsSync(verdict.report)).toBe(true)
  await send('DELETE /calls')
  expect(await send('POST /check', { model: 'register' })).toMatchObject({ outcome: 'unknown' })

  const isThere = async () => !(await execa('docker', ['inspect', id], { reject: false })).failed
  expect(await isThere()).toBe(true)
  caller.kill('SIGKILL')
  await expect.poll(isThere, { timeout: 120_000, interval: 500 }).toBe(false)
})
