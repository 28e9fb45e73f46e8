/**
 * Virtual time on an engine that shares no network, files or processes with schism
 * (`scripts/suite/isolated-engine.sh`), from a controller that has no compiler and may not use ptrace.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { findClient } from '../../shared/engine/client.ts'
import { baseImage } from '../../shared/engine/dockerfile.ts'
import { openEngine } from '../../shared/engine/engine.ts'
import { ensureDebianImage } from '../../shared/engine/images.ts'
import { RIGHTS } from './container.ts'
import { tryRights } from './host.ts'
import { BASIC_PACKAGES, BUILD_TOOLS, ensureJobImage } from './image.ts'

const root = join(import.meta.dirname, '../../../..')
const [cwd, tools] = ['project-', 'tools-'].map((name) => mkdtempSync(join(tmpdir(), name))) as [string, string]
const command = [process.execPath, join(root, 'bin/schism.mjs')] as const
const PROGRAM = '--program ./once.mjs -w broadcast --nodes 3 -o settle=1s'.split(' ')
const building = { progress: () => {}, signal: new AbortController().signal }
let engineVariables = {}

const isolatedEngine = (action: string, ...images: readonly string[]) =>
  execa('bash', [join(root, 'scripts/suite/isolated-engine.sh'), action, `virtual-${process.pid}`, ...images], {
    env: { OWNER_PID: String(process.pid) },
  })

const docker = async (...words: readonly string[]): Promise<string> =>
  (await execa('docker', words, { env: engineVariables })).stdout

const onHost = (...words: readonly string[]) =>
  execa(command[0], [command[1], ...words], { cwd, reject: false, all: true })

const inEngine = (...words: readonly string[]) =>
  execa(join(tools, 'without-ptrace'), [...command, ...words], {
    cwd,
    env: { ...engineVariables, PATH: tools, CC: '', XDG_CACHE_HOME: tools },
    reject: false,
    all: true,
  })

const read = (...path: readonly string[]): string => readFileSync(join(cwd, ...path), 'utf8')

/** Starts a run of an hour, and waits until its clients work. */
const startLongRun = async () => {
  const running = inEngine('test', ...PROGRAM, '--time-limit', '3600', '--store', 'long')
  let errors = ''
  running.stderr.on('data', (text) => (errors += text))
  await expect.poll(() => errors, { timeout: 300_000 }).toMatch(/ s {2}main\n/)
  return { running }
}

describe.skipIf(process.getuid?.() !== 0)('virtual time in the engine', () => {
  beforeAll(async () => {
    cpSync(join(root, 'corpus/programs/once.mjs'), join(cwd, 'once.mjs'))
    symlinkSync(process.execPath, join(tools, 'node'))
    symlinkSync((await findClient(openEngine())).program, join(tools, 'docker'))
    for (const name of ['sh', 'sleep']) symlinkSync(join('/bin', name), join(tools, name))
    writeFileSync(join(tools, 'installed'), '#!/bin/sh\n', { mode: 0o755 })
    const source = join(import.meta.dirname, '../testing/without-ptrace.c')
    await execa('cc', ['-o', join(tools, 'without-ptrace'), source])
    // The isolated engine reaches no Debian mirror.
    const images = [baseImage]
    for (const [label, packages] of [
      ['compiler', BUILD_TOOLS.packages],
      ['runtimes', BASIC_PACKAGES],
      ['runtimes', [...BASIC_PACKAGES, 'gdb']],
      ['etcd', ['etcd-server']],
    ] as const)
      images.push((await ensureDebianImage(openEngine(), label, { packages }, building)).name)
    engineVariables = parseEnv((await isolatedEngine('up', ...images)).stdout)
  }, 1_200_000)

  afterAll(() => isolatedEngine('down'))

  test('a hunt of a program gives the same history as on the host, and its finding can be stopped', async () => {
    const hunt = ['hunt', ...PROGRAM, ...'--seeds 1..20 --jobs 1 --shrink-runs 0 --json'.split(' ')]
    const histories = []
    for (const schism of [onHost, inEngine]) {
      const { exitCode, stdout, stderr } = await schism(...hunt, '--keep', 'findings')
      expect(exitCode, stderr).toBe(1)
      histories.push(readFileSync(join(JSON.parse(stdout).folder, 'history.jsonl'), 'utf8'))
    }
    expect(histories[1]).toBe(histories[0])

    const look =
      'cat processes; command -v gdb; [ -e "$SCHISM_CWD/seen" ] || echo event:3 > next; touch "$SCHISM_CWD/seen"'
    const stop = ['--stop-at', 'event:5', '--exec', look]
    const { exitCode, stdout, stderr } = await inEngine('replay', 'latest', ...PROGRAM.slice(0, 2), ...stop)
    expect(exitCode, stderr).toBe(0)
    expect(stdout).toMatch(/^n2 \d+ .*once\.mjs\n.*gdb$/m)
    expect(stderr).toMatch(/stopped at .* event 5 .*stopped at .* event 3 /s)
    // It also builds the images of the engine, which takes minutes.
  }, 1_500_000)

  test('a known bug of a server gives the same history as on the host', async () => {
    const histories = []
    for (const schism of [onHost, inEngine]) {
      const { exitCode, all } = await schism('replay', 'etcd-stale-read')
      expect(exitCode, all).toBe(1)
      histories.push(read('results/runs/latest/history.jsonl'))
    }
    expect(histories[1]).toBe(histories[0])
    expect(read('results/runs/latest/logs/n1.log')).toContain('etcdserver')
  })

  test('the container has no capability and no network, and Ctrl-C keeps the history', async () => {
    const { running } = await startLongRun()
    const [{ Config, HostConfig }] = JSON.parse(await docker('inspect', await docker('ps', '-q')))
    expect(Config.User).toBe('1000:1000')
    expect(HostConfig).toMatchObject({ Privileged: false, NetworkMode: 'none', CapDrop: ['ALL'] })
    expect([...(HostConfig.CapAdd ?? []), ...(HostConfig.Binds ?? [])]).toEqual([])
    running.kill('SIGINT')
    expect((await running).exitCode).toBe(130)
    expect(read('long/latest/history.jsonl')).toContain('"phase":"main"')
    await expect.poll(() => docker('ps', '-aq')).toBe('')
  })

  test('the engine removes the container if schism is killed', async () => {
    const { running } = await startLongRun()
    running.kill('SIGKILL')
    await expect.poll(() => docker('ps', '-aq')).toBe('')
    await expect.poll(() => docker('volume', 'ls', '-q')).toBe('schism-cache-1000')
  })

  test('the supervisor also works with the rights for kernels that restrict user namespaces', async () => {
    for (const [name, value] of Object.entries(engineVariables)) vi.stubEnv(name, String(value))
    const engine = openEngine()
    vi.unstubAllEnvs()
    const image = await ensureJobImage(engine, [], building)
    expect(await tryRights(engine, image, RIGHTS[1]!)).toEqual({})
  })

  // Any other runtime than the shell would cost another image.
  test.each([
    ['at its start', 'installed; exec node once.mjs'],
    ['later', 'exec 3<&0; node once.mjs <&3 & sleep 1; installed; wait'],
  ])('a script that misses a package in the engine %s runs in real time', async (_, script) => {
    writeFileSync(join(cwd, 'node.sh'), script)
    const words = ['--program', 'sh -e node.sh', ...PROGRAM.slice(2), '--time-limit', '2']
    const { exitCode, all } = await inEngine('test', ...words)
    expect(all).toMatch(/running in real time: n\d/)
    expect(exitCode, all).toBe(0)
  })

  test('a program for macOS is refused with advice', async () => {
    mkdirSync(join(cwd, 'bin'))
    writeFileSync(join(cwd, 'bin/node'), Buffer.from('cffaedfe'.padEnd(128, '0'), 'hex'), {
      mode: 0o755,
    })
    const { exitCode, all } = await inEngine(...'test --program bin/node -w echo --backend virtual-time'.split(' '))
    expect(all).toMatch(/bin\/node was built for macOS: build it for Linux on \w+.*; use --backend programs/)
    expect(exitCode).toBe(254)
  })
})
