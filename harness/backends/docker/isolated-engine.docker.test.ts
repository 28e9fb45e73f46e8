/**
 * End-to-end test on an engine that shares no network, files or processes with schism
 * (`scripts/suite/isolated-engine.sh`).
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { agentPackages, baseImage } from '../shared/engine/dockerfile.ts'
import { openEngine } from '../shared/engine/engine.ts'
import { ensureDebianImage } from '../shared/engine/images.ts'
import { toyRequest } from './testing/toy-cluster.ts'

const root = join(import.meta.dirname, '../../..')

const isolatedEngine = (action: string, ...images: readonly string[]) =>
  execa('bash', [join(root, 'scripts/suite/isolated-engine.sh'), action, `test-${process.pid}`, ...images], {
    env: { OWNER_PID: String(process.pid) },
  })

/** The server needs both the built-in config file and the mounted one. Without the latter, a kill would lose writes. */
const project = (image: string) => ({
  Dockerfile: `FROM ${image}\nCOPY built.conf /etc/\n`,
  'built.conf': 'port 7001\nprotected-mode no\ninclude /etc/mounted.conf\n',
  'mounted.conf': 'dir /data\nappendonly yes\n',
  'compose.yml': `
    services:
      redis:
        build: .
        command: redis-server /etc/built.conf
        ports: ['7001']
        volumes: ['./mounted.conf:/etc/mounted.conf:ro', 'data:/data']
    volumes:
      data:`,
  'client.py': readFileSync(join(root, 'examples/stdio/client.py')),
})

test.skipIf(process.getuid?.() !== 0)(
  'a compose file with a build, a mounted file and a stdio client runs on a remote engine, by TLS',
  async ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), 'schism-isolated-'))
    onTestFinished(async () => {
      rmSync(folder, { recursive: true })
      await isolatedEngine('down')
    })
    const build = async (label: string, packages: readonly string[]) =>
      (await ensureDebianImage(openEngine(), label, { packages }, toyRequest())).name
    const agent = await build('agent', agentPackages)
    const redis = await build('toy', ['redis-server'])
    for (const [name, text] of Object.entries(project(redis))) writeFileSync(join(folder, name), text)
    await isolatedEngine('up', baseImage, agent, redis)
    const env = parseEnv((await isolatedEngine('tls')).stdout)

    const args = [
      ...'test --compose compose.yml --service redis --workload register --store runs'.split(' '),
      ...'--faults kill --time-limit 6 --concurrency 2 --seed 1'.split(' '),
      '--client=stdio:python3 client.py',
    ]
    const { exitCode, all } = await execa('node', [join(root, 'bin/schism.mjs'), ...args], {
      cwd: folder,
      env,
      reject: false,
      all: true,
    })
    expect(exitCode, all).toBe(0)
    const read = (file: string): string => readFileSync(join(folder, 'runs/latest', file), 'utf8')
    expect(read('run.json')).toContain('through a tunnel')
    // A killed node refuses connections through the tunnel too, so the operation is a definite failure.
    expect(read('history.jsonl')).toMatch(/"type":"fail".*Connection refused/)
  },
)
