/** Runs `npm start` in a clone whose build does nothing, and whose `schism` only prints its command. */
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { makeClone } from './suite/clone.ts'

const clone = makeClone('dist')
mkdirSync(join(clone, 'bin'))
writeFileSync(join(clone, 'bin/schism.mjs'), `console.log(process.argv.slice(2).join(' '))`)

test('npm start falls back to a simulation, with a one-line reason, if Docker responds but does not work', async ({
  onTestFinished,
}) => {
  const engine = createServer(({ url }, response) =>
    response
      .writeHead(url === '/_ping' ? 200 : 500, { 'Content-Type': 'application/json' })
      .end('{ "message": "the disk is full" }'),
  )
  await once(engine.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => engine.close().closeAllConnections())
  const { port } = engine.address() as AddressInfo
  const { stdout, stderr } = await execa('node', [join(clone, 'scripts/start.mjs')], {
    env: { DOCKER_HOST: `tcp://127.0.0.1:${port}`, DOCKER_TLS_VERIFY: '', DOCKER_TLS_CERTDIR: '' },
  })
  expect(stdout).toMatch(/^hunt raft --backend sim [^\n]*$/)
  expect(stderr).toMatch(/^building schism…\nSimulating [^\n]*: the disk is full$/)
})
