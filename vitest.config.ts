import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { suite } from './checkers/testing/runs.ts'
import { replaceExportGettersPlugin } from './scripts/suite/plain-exports.ts'
import { ShortReporter } from './scripts/suite/reporter.ts'
import {
  findMissingTools,
  INSTALL_COMMAND,
  listMissingFor,
  maySkipTests,
} from './scripts/suite/tools.ts'
import { listUnportableTests } from './scripts/suite/unportable-tests.ts'

const missingTools = await findMissingTools()
if (missingTools.length > 0 && !maySkipTests()) {
  const reasons = missingTools.map(({ reason }) => reason).join('; ')
  throw new Error(
    `CI must run every test, but ${reasons}. To install the tools: ${INSTALL_COMMAND}`,
  )
}
const has = (tool: string): boolean => !missingTools.some(({ name }) => name === tool)

const unportable = listUnportableTests()
const exclude = [
  '**/node_modules/**',
  'dist/**',
  'results/runs/**',
  '**/*.acceptance.test.ts',
  ...unportable,
]

/** Node loads the built code itself. */
const server = { deps: { external: [/\/dist\//] } }

/** For tests that download nothing: Node reads these certificates at every start, which triples the time that it takes. */
const env = { NODE_EXTRA_CA_CERTS: '' }

/** A busy machine needs time; one that is not never waits that long. */
const expect = { poll: { timeout: 30_000 } }

/** A test has a tag by its options, or a whole file by `@module-tag`. `scripts/suite/sample.ts` applies `matrix`. */
const tags = [
  {
    name: 'matrix',
    description: 'One of many similar, costly cases. CI and a plain `npm test` run a sample.',
  },
  {
    name: 'slow',
    description: 'Takes many seconds, and cannot be scaled down. A plain `npm test` skips it.',
  },
  { name: 'nightly', description: 'Too costly for CI. `npm run nightly` runs it.' },
].map((tag) => ({ ...tag, skip: suite.skippedTags.includes(tag.name) }))

const sample = { setupFiles: ['./scripts/suite/sample.ts'], tags }

/** Unit tests that only compute. They wait for no clock and no process, so they can run at a low priority. */
const computing = ['checkers', 'workloads', 'systems/reference'].map(
  (folder) => `${folder}/**/*.test.ts`,
)

/** `.ci/run` runs the unit tests in two parts, `computing` and `others`, which together are all of them. */
const part = process.env.SCHISM_UNIT_PART

const unit = {
  plugins: [replaceExportGettersPlugin],
  test: {
    name: 'unit',
    ...sample,
    include: part === 'computing' ? computing : ['**/*.test.ts'],
    // Without Docker or Chromium, this project counts their tests, because it has already loaded most of the modules.
    exclude: [
      ...exclude,
      ...(part === 'others' ? computing : []),
      ...(has('Docker') ? ['**/*.docker.test.ts'] : []),
      ...(has('Chromium') ? ['**/*.browser.test.ts'] : []),
    ],
    expect,
    // Files share a process, and what it has loaded: none changes what another one sees.
    isolate: false,
    // Some files mostly wait for the processes that they start.
    maxWorkers: availableParallelism() + (part === 'computing' ? 0 : 2),
    server,
    env,
    // The slowest tests take a minute on a quiet machine, and several on a busy one. CI does not repeat them.
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
}

/** Real containers: three files at a time, which mostly wait. */
const docker = {
  test: {
    name: 'docker',
    ...sample,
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
  plugins: [replaceExportGettersPlugin],
  test: {
    name: 'browser',
    ...sample,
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

/** Vitest begins with the largest files. These take long for their size: if one began last, the others would wait for it. */
const LONGEST = [
  /\/(machine|conformance|guide|random-schedules|hunt|queue|known-bug|versions|replay|ci)\.docker\.test/,
  /\/(programs|queue|campaign|exit-codes|hunt\/memory|hunt\/determinism|transactional-store)\.test/,
]

/** Matches no test, so Vitest loads the file and reports all its tests as skipped, without running any hook. */
const NO_TEST = /(?!)/

/** Starts the longest files first. Files that need a missing tool come last, and are only counted. */
class Sequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      Number(!LONGEST.some((names) => names.test(moduleId)))
    const canRun = ({ moduleId }: TestSpecification): boolean =>
      listMissingFor(moduleId, missingTools).length === 0
    const sorted = (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
    const onlyCounted = sorted
      .filter((file) => !canRun(file))
      // Vitest recognizes a specification by its identity, so a copy would not work.
      .map((file) => Object.assign(file, { testNamePattern: NO_TEST }))
    return [...sorted.filter(canRun), ...onlyCounted]
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: Sequencer },
    globalSetup: './scripts/suite/test-folder.ts',
    reporters: [new ShortReporter({ missingTools, suite, unportable })],
    projects: [unit, ...(has('Docker') ? [docker] : []), ...(has('Chromium') ? [browser] : [])],
  },
})
