import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { listLeftovers } from '../../backends/docker/testing/toy-cluster.ts'
import { openEngine } from '../../backends/shared/engine/engine.ts'
import { startQueue, startSchism, type TestQueue } from '../../testing/queue.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-queue-'))
let queue: TestQueue
beforeAll(async () => {
  queue = await startQueue()
}, 180_000)
afterAll(async () => {
  await queue.stop()
  rmSync(cwd, { recursive: true })
})

test('a killed worker leaves no containers, and another worker repeats its run', async () => {
  const doomed = await queue.startWorker('doomed', { cwd }, '--backend', 'docker')
  const options = ['--nodes', '3', '-w', 'register', '-f', 'partition', '--time-limit', '4', '--backend', 'docker']
  const args = ['hunt', 'etcd', ...options, '--seeds', '90210', '--json', '--queue', queue.address]
  // The coordinator needs no engine.
  const hunt = startSchism(args, { cwd, env: { DOCKER_HOST: 'unix:///nowhere' } })
  const findRun = async () =>
    (await openEngine().listContainers()).find(({ Names }) => /-90210-\w+-n3$/.test(Names[0]!))
  await expect.poll(findRun, { timeout: 500_000, interval: 200 }).toBeDefined()
  const runId = (await findRun())!.Labels['schism.run']!
  doomed.child.kill('SIGKILL')
  await expect.poll(() => listLeftovers(runId), { timeout: 120_000, interval: 500 }).toEqual([])
  await queue.startWorker('heir', { cwd }, '--backend', 'docker')
  const { stdout, exitCode } = await hunt.child
  expect(exitCode, hunt.printed()).toBe(0)
  expect(JSON.parse(stdout).trials).toMatchObject([{ seed: 90210, outcome: 'valid' }])
  expect(readdirSync(join(cwd, 'results/runs/latest'))).toContain('verdict.json')
  await queue.stopWorkers()
  expect(await findRun()).toBeUndefined()
})
