/** `--hosts` against servers on loopback, with faults that are shell commands. */
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { createCertificates } from '../base/certificates.ts'
import { commandIn } from '../testing/command.ts'

const cwd = createTestFolder()
const registers = new Map<string | undefined, string>()

const serve =
  (name: string): RequestListener =>
  async (request, response) => {
    if (request.method === 'PUT') registers.set(request.url, await text(request))
    const value = existsSync(join(cwd, name)) ? undefined : registers.get(request.url)
    response.end(request.url === '/leader' ? `${name === 'b'}` : (value ?? 'null'))
  }

/** The servers share their registers, and b is the leader. A server reads null while a file with its name exists. */
const hosts = await Promise.all(
  ['a', 'b', 'c'].map(async (name) => {
    const server = createServer(serve(name)).listen(0, '127.0.0.1')
    afterAll(() => void server.close())
    await once(server, 'listening')
    return `${name}=127.0.0.1:${(server.address() as AddressInfo).port}`
  }),
)

const run = async (...more: readonly string[]): Promise<string> => {
  const words = `test --hosts ${hosts} --client http -w read-write --time-limit 2 --seed 1`.split(' ')
  const { exitCode, stdout, stderr } = await commandIn({ cwd })(...words, ...more)
  return `${exitCode} ${stdout} ${stderr}`.replaceAll(/\s+/g, ' ')
}

const commands = ['--fault-command=forget=touch {node}', '--heal-command=forget=rm {node}; echo {node} >> healed']

test('a second run does not see the data of the first', async () => {
  expect([await run(), await run()]).toEqual(Array(2).fill(expect.stringMatching(/^0 VALID/)))
})

test('a command fault hits the leader, records evidence, and is healed only on that node', async () => {
  const output = await run(...commands, '--evidence-command=forget=ls {node}', '--ask-leader')
  expect(output).toMatch(/^1 VIOLATION.*"ls b" ended with exit code 0: b/)
  expect(readFileSync(join(cwd, 'healed'), 'utf8')).toBe('b\n')
})

test('clients use TLS with a certificate of their own, and only with a server that they can verify', async () => {
  const { authority, ...identity } = createCertificates(['localhost'])
  const server = createTlsServer({ ...identity, ca: authority, requestCert: true }, serve('secure')).listen(
    0,
    '127.0.0.1',
  )
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const files = Object.entries({ ca: authority, ...identity }).map(
    ([name, pem]) => `--tls-${name}=${writerIn(cwd)(name, pem)}`,
  )
  const connect = async (host: string, ...more: readonly string[]): Promise<string> => {
    const words = `test --hosts ${host}:${port} --client http -w read-write --time-limit 1 --seed 1`.split(' ')
    const { exitCode, stdout, stderr } = await commandIn({ cwd })(...words, ...more)
    return `${exitCode} ${stdout} ${stderr}`.replaceAll(/\s+/g, ' ')
  }
  const fault = [
    '--fault-command=f=touch {host}-{port}',
    '--heal-command=f=mv {host}-{port} hit-{port}',
    '--evidence-command=f=ls {host}-{port}',
  ]
  expect(await connect('localhost', ...files, ...fault)).toMatch(/^0 VALID/)
  expect(existsSync(join(cwd, `hit-${port}`))).toBe(true)
  expect(await connect('localhost', '--tls')).toMatch(/^253 .*TLS with localhost:\d+: .*check --tls-ca/)
  expect(await connect('127.0.0.1', ...files)).toMatch(/^253 .*TLS with 127.0.0.1:\d+: .*is not in the cert's list/)
  server.close()
})

test('no fault is injected without all three commands', async () => {
  expect(await run(...commands)).toMatch(/^254 .*expected --evidence-command forget=COMMAND/)
  expect(await run('--faults', 'kill')).toMatch(/^254 .*kill/)
})
