/**
 * The tests that run inside the emulated machine. It has one slow processor, so the files share a process and its
 * modules.
 */
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  test: {
    root: join(import.meta.dirname, '../../..'),
    include: ['{harness,nemesis}/**/*.{virtual-time,docker}.test.ts', 'scripts/acceptance/*/*.test.ts'],
    setupFiles: ['./scripts/suite/set-up.ts'],
    env: { SCHISM_HOSTILE_CALLS: '10000' },
    server: { deps: { external: [/\/dist\//] } },
    isolate: false,
    maxWorkers: 1,
    expect: { poll: { timeout: 30_000 } },
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
  },
})
