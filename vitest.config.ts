import { existsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { whyNoEngine } from './harness/cluster/docker/engine.ts'
import { findOnPath } from './harness/platform.ts'
import ClosingLine from './scripts/closing-line.ts'
import { plainExportsPlugin } from './scripts/plain-exports.ts'
import { listUnportableTests } from './scripts/unportable-tests.ts'

const exclude = ['**/node_modules/**', 'dist/**', 'results/runs/**', ...listUnportableTests()]

/** Node loads the built code itself. */
const server = { deps: { external: [/\/dist\//] } }

/** For tests that download nothing: Node reads these certificates at every start, which triples the time that it takes. */
const env = { NODE_EXTRA_CA_CERTS: '' }

/** A busy machine needs time; one that is not never waits that long. */
const expect = { poll: { timeout: 30_000 } }

/** Left to `npm test` by `npm run check`, which is to be quick: whole matrices and hunts, hard searches, much memory. */
const slow = [
  ...['campaign', 'ci', 'exit-codes', 'hunt', 'model'].map((name) => `harness/cli/${name}.test.ts`),
  ...['determinism', 'memory'].map((name) => `harness/hunt/${name}.test.ts`),
  ...['attacks', 'queue'].map((name) => `harness/queue/${name}.test.ts`),
  'harness/user-systems/programs.test.ts',
  'harness/judge/hard-history.test.ts',
  'checkers/transactions/isolation/memory.test.ts',
]

const unit = {
  plugins: [plainExportsPlugin],
  test: {
    name: 'unit',
    setupFiles: ['./scripts/test-seed.ts'],
    include: ['**/*.test.ts'],
    exclude: [
      ...exclude,
      '**/*.{docker,browser}.test.ts',
      ...(process.env.SCHISM_SHARE === undefined ? [] : slow),
    ],
    expect,
    // Files share a process, and what it has loaded: none changes what another one sees.
    isolate: false,
    // Some files mostly wait for the processes that they start.
    maxWorkers: availableParallelism() + 1,
    server,
    env,
    testTimeout: 180_000,
  },
}

/** Real containers: three files at a time, which mostly wait. */
const docker = {
  test: {
    name: 'docker',
    include: ['**/*.docker.test.ts'],
    exclude,
    server,
    expect,
    maxWorkers: 3,
    sequence: { groupOrder: 1 },
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
}

const browser = {
  plugins: [plainExportsPlugin],
  test: {
    name: 'browser',
    include: ['**/*.browser.test.ts'],
    exclude,
    server,
    env,
    expect,
    fileParallelism: false,
    sequence: { groupOrder: 2 },
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
}

/** Tests that this machine cannot run are left out loudly; in CI that is a failure, unless the job allows it. */
const unless = (missing: boolean, what: string): boolean => {
  if (!missing) return true
  if (process.env.CI === 'true' && process.env.SCHISM_MAY_SKIP !== 'true')
    throw new Error(`CI runs every test, but ${what}`)
  console.warn(`\n  SKIPPED: ${what}\n`)
  return false
}

const noEngine = await whyNoEngine()
const engine = unless(noEngine !== undefined, `no test runs against real systems: ${noEngine}`)
const qemu = unless(
  !existsSync('/usr/bin/qemu-system-x86_64'),
  'there is no QEMU, so nothing is replayed in the deterministic machine (apt-get install qemu-system-x86)',
)
// .ci/run starts the test of the machine by itself, long before the others.
if (!qemu || process.env.SCHISM_MACHINE_APART) docker.test.exclude = [...exclude, 'harness/vm/**']
const redis = unless(
  findOnPath('redis-server') === undefined,
  'there is no Redis, so no test uses a queue (apt-get install redis-server)',
)
if (!redis)
  for (const { test } of [unit, docker, browser])
    test.exclude = [
      ...test.exclude,
      '**/queue/**',
      '**/exit-codes.test.ts',
      '**/campaign.browser.test.ts',
    ]
const chromium = unless(
  !existsSync('/usr/bin/chromium'),
  'there is no /usr/bin/chromium, so the report is not opened in a browser (apt-get install chromium)',
)

/** Vitest begins with the largest files. These take long for their size: if one began last, the others would wait for it. */
const LONGEST = [
  /\/(machine|conformance|guide|random-schedules|hunt|queue|known-bug|versions|replay|ci)\.docker\.test/,
  /\/(programs|queue|campaign|exit-codes|hunt\/memory|hunt\/determinism|transactional-store)\.test/,
]

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      Number(!LONGEST.some((names) => names.test(moduleId)))
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    globalSetup: './scripts/test-folder.ts',
    reporters: ['default', new ClosingLine()],
    projects: [unit, ...(engine ? [docker] : []), ...(chromium ? [browser] : [])],
  },
})
