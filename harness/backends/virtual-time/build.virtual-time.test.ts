import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { classifyError } from '../../base/classify-error.ts'
import { ensureSupervisor } from './build.ts'
import { SupervisorProcess } from './supervisor-process.ts'

let cache: string

beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), 'cache-'))
  vi.stubEnv('XDG_CACHE_HOME', cache)
})

afterEach(() => void vi.unstubAllEnvs())

test('a failed build gives the error of the compiler, and leaves nothing in the cache', async () => {
  const build = ensureSupervisor(['-include', 'missing.h'])
  await expect(build).rejects.toThrow(/^cannot build the supervisor: .*error/)
  expect(readdirSync(join(cache, 'schism/virtual-time'))).toEqual([])
})

test('the supervisor is built again if its cache has been removed', async () => {
  // The real compiler builds the supervisor for all other tests. This one only creates its output file.
  const compiler = join(mkdtempSync(join(tmpdir(), 'compiler-')), 'cc')
  const script = '#!/bin/sh\nwhile [ $# -gt 0 ]; do [ "$1" = -o ] && : >"$2"; shift; done; true\n'
  writeFileSync(compiler, script, { mode: 0o755 })
  vi.stubEnv('CC', compiler)
  const flags = ['-DEMPTY']
  await ensureSupervisor(flags)
  rmSync(cache, { recursive: true })
  expect(existsSync(await ensureSupervisor(flags))).toBe(true)
})

test('the supervisor is hardened', async () => {
  vi.unstubAllEnvs()
  const { stdout } = await execa('readelf', ['--wide', '--dynamic', '--dyn-syms', await ensureSupervisor()])
  for (const sign of ['__stack_chk_fail', '__snprintf_chk', 'BIND_NOW', 'PIE']) expect(stdout).toContain(sign)
})

test.each([
  ['a failed assertion is a bug in schism', 'advance 2\nadvance 1\n', 'bug', /scheduler\.c:\d+: the assertion/],
  ['another failure is not', 'bind 8 2\n/missing/a', 'infrastructure', /cannot find \/missing/],
])('%s', async (_, commands, code, message) => {
  vi.unstubAllEnvs()
  const supervisor = new SupervisorProcess(await ensureSupervisor(), ['1', '1000'])
  const reason = await supervisor.exchange([Buffer.from(commands)]).catch(classifyError)
  expect(reason).toMatchObject({ code, message: expect.stringMatching(message) })
})
