/** The project `acceptance`. It has a file of its own, so that `npm test` and `.ci/run` never collect it. */
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  test: {
    name: 'acceptance',
    root: join(import.meta.dirname, '../..'),
    include: ['{harness,systems,scripts/measure}/**/*.{acceptance,docker}.test.ts'],
    globalSetup: './scripts/suite/test-folder.ts',
    // Node loads the built code itself.
    server: { deps: { external: [/\/dist\//] } },
    expect: { poll: { timeout: 30_000 } },
    // The first test of a system on a machine has to build its images.
    testTimeout: 1_800_000,
    hookTimeout: 1_800_000,
  },
})
