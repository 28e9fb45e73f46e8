/** End-to-end test of losing the engine: it proxies the engine's API, and stops the proxy in the middle of a run. */
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { type Conclusion, listErrorReasons } from '../../../results/contracts/outcome.ts'
import { engineAddress, openEngine } from '../shared/engine/engine.ts'
import { removeRun } from './docker.ts'

const schism = join(import.meta.dirname, '../../../bin/schism.mjs')

const forwardEngine = async (path: string) => {
  const sockets: Socket[] = []
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const engine = connect({ path, allowHalfOpen: true })
    for (const socket of [client, engine]) sockets.push(socket.on('error', () => {}))
    client.pipe(engine).pipe(client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const stop = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  return { address: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, stop }
}

test.concurrent.for(['always', 'auto'])(
  'a run that loses its engine reports a single error and keeps its history (tunnel: %s)',
  async (tunnel, { skip, onTestFinished }) => {
    skip(!engineAddress().startsWith('unix://'), 'needs an engine on a Unix socket')
    const store = mkdtempSync(join(tmpdir(), 'schism-contact-'))
    const { address, stop } = await forwardEngine(engineAddress().slice('unix://'.length))
    onTestFinished(async () => {
      stop()
      for (const id of readdirSync(store).filter((name) => /^\d/.test(name))) await removeRun(openEngine(), id)
      rmSync(store, { recursive: true })
    })
    const args = ['test', 'etcd', '--nodes', '1', '--faults', 'pause', '--time-limit', '600']
    const command = execa('node', [schism, ...args, '--store', store], {
      env: { DOCKER_HOST: address, SCHISM_TUNNEL: tunnel },
      reject: false,
      all: true,
    })
    const read = (file: string): string => {
      const id = readdirSync(store).find((name) => name.includes('etcd'))
      return readFileSync(join(store, id!, file), 'utf8')
    }
    await expect.poll(() => read('history.jsonl'), { timeout: 120_000 }).toContain('"type":"ok"')
    stop()
    const { exitCode, all } = await command
    expect(exitCode, all).toBe(253)
    expect(all).not.toContain('the main phase ended first')
    const { reasons } = JSON.parse(read('verdict.json')) as Conclusion
    expect(listErrorReasons({ reasons })).toEqual([
      {
        code: 'infrastructure',
        message: expect.stringContaining(`lost contact with the containers at ${address}`),
      },
    ])
    expect(read('history.jsonl')).toContain('"kind":"outage"')
  },
)
