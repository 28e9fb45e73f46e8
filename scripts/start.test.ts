/** Runs `npm start` without containers, in a clone whose build does nothing. */
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { runInTerminal } from '../harness/testing/terminal.ts'
import { root } from './setup.mjs'
import { makeClone } from './suite/clone.ts'

/** Makes a clone whose `schism` is this module. */
const makeCloneWith = (schism: string): string => {
  const clone = makeClone('dist')
  mkdirSync(join(clone, 'bin'))
  writeFileSync(join(clone, 'bin/schism.mjs'), schism)
  return clone
}

test('without Docker, npm start shows a stale read in a simulation, and its story reads well in a terminal', async () => {
  const real = pathToFileURL(join(root, 'bin/schism.mjs'))
  const clone = makeCloneWith(
    `process.argv.push('--shrink-runs=5', '--jobs=1', '--budget=1h')\nawait import('${real}')`,
  )
  const env = { DOCKER_HOST: 'unix:///nowhere/docker.sock', SCHISM_INSTALL_DOCKER: '' }
  const { exitCode, text } = await runInTerminal('npm start', clone, env)
  expect(exitCode, text).toBe(0)
  expect(text).toMatch(/^VIOLATION {2}raft .*^what happened.* n\d → n\d.*^report {2}/ms)
})

test('npm start falls back to a simulation, with a one-line reason, if Docker responds but does not work', async ({
  onTestFinished,
}) => {
  const clone = makeCloneWith(`console.log(process.argv.slice(2).join(' '))`)
  // Like Docker, it keeps idle connections. On a busy host, the next request may come after Node's five seconds.
  const engine = createServer({ keepAliveTimeout: 0 }, ({ url }, response) =>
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
