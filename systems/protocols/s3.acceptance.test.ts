/**
 * Tests `--client s3` against one MinIO server. `systems/conformance.docker.test.ts` tests the built-in object stores.
 */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { collectDefaults } from '../../harness/base/define.ts'
import { commandIn } from '../../harness/testing/command.ts'
import minio from '../s3/minio/index.ts'
import { login } from '../s3/shared/health.ts'

const never = new AbortController().signal
let cluster: RunningCluster

beforeAll(async () => {
  cluster = await dockerCluster.up({
    runId: `s3-${process.pid}`,
    systemName: 'minio',
    system: minio,
    nodes: 1,
    options: collectDefaults(minio.options),
    progress: () => {},
    signal: never,
  })
  await cluster.awaitReady(120_000, never)
}, 900_000)
afterAll(() => cluster?.down())

const run = (words: string, secret = login.secret) => {
  const { host, port } = cluster.nodes[0]!.endpoint(9000)
  const schism = commandIn({
    cwd: mkdtempSync(join(tmpdir(), 'schism-s3-')),
    env: { AWS_ACCESS_KEY_ID: login.key, AWS_SECRET_ACCESS_KEY: secret },
  })
  return schism(...`test --hosts ${host}:${port} --client s3 --time-limit 4 --rate 20 ${words}`.split(' '))
}

test.each([
  '-w register -o writes=multipart',
  '-w objects -o reads=versions',
  '-w set -o sets=versions -o page-size=7',
])('%s is valid, and the run removes its buckets', async (words) => {
  expect((await run(words)).stdout).toMatch(/^VALID/)
  expect(await cluster.exec('m1', ['ls', '/data/drive'])).toBe('schism\nschism-versions\n')
})

test('a wrong secret ends the run with the error of the server', async () => {
  const { stdout, stderr } = await run('-w register', 'wrong-secret')
  expect(stdout + stderr).toContain('SignatureDoesNotMatch')
})
