import { mkdtempSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { ensureSupervisor } from './build.ts'
import { runSupervised } from './testing/supervised.ts'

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

// Installing gcc in an image takes a minute, so only `npm run nightly` does it.
if (process.env.SCHISM_COMPILER_IMAGE)
  test('without a compiler, the supervisor is built in a container', async () => {
    vi.stubEnv('PATH', cache)
    vi.stubEnv('CC', '')
    // The flag keeps this build apart from those of other tests.
    const executable = await ensureSupervisor(['-DIN_CONTAINER'])
    const { output } = await runSupervised(['sh', '-c', 'sleep 60; date -u +%R'], { executable })
    expect(output).toBe('00:01\n')
  })
