import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { ensureSupervisor } from './build.ts'

let cache: string

beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), 'cache-'))
  vi.stubEnv('XDG_CACHE_HOME', cache)
})

afterEach(() => void vi.unstubAllEnvs())

test('a failed build gives the error of the compiler, and leaves nothing in the cache', async () => {
  const build = ensureSupervisor(['-include', 'missing.h'])
  await expect(build).rejects.toThrow(/^cannot build the supervisor: .*error/)
  expect(readdirSync(join(cache, 'schism/lockstep'))).toEqual([])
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
