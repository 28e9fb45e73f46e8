import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { ensureSupervisor } from './build.ts'
import { runSupervised } from './testing/supervised.ts'

afterEach(() => void vi.unstubAllEnvs())

// Installing gcc in an image takes a minute.
test('without a compiler, the supervisor is built in a container', async () => {
  const empty = mkdtempSync(join(tmpdir(), 'cache-'))
  vi.stubEnv('XDG_CACHE_HOME', empty)
  vi.stubEnv('PATH', empty)
  vi.stubEnv('CC', '')
  const executable = await ensureSupervisor()
  const { output } = await runSupervised(['sh', '-c', 'sleep 60; date -u +%R'], { executable })
  expect(output).toBe('00:01\n')
})
