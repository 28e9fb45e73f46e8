import { availableParallelism } from 'node:os'
import { relative } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { withForwardSlashes } from './results/platform.ts'
import { useBuiltModulesPlugin } from './scripts/suite/built-modules.ts'
import { estimateSeconds } from './scripts/suite/durations.ts'
import { replaceExportGettersPlugin } from './scripts/suite/plain-exports.ts'
import { ShortReporter } from './scripts/suite/reporter.ts'
import { readGivenSeed } from './scripts/suite/seed.ts'
import { findMissingTools, INSTALL_COMMAND, mustRunEveryTest, testGlobForTool, tools } from './scripts/suite/tools.ts'
import { listUnportableTests } from './scripts/suite/unportable-tests.ts'

const missingTools = await findMissingTools()
if (missingTools.size > 0 && mustRunEveryTest) {
  const reasons = [...missingTools].map(([tool, why]) => `${tools[tool].name} (${why})`)
  throw new Error(`CI must run every test, but lacks ${reasons.join(', ')}. To install the tools: ${INSTALL_COMMAND}`)
}
const unusedTools = [...missingTools.keys()]

const seed = readGivenSeed()

const unportable = listUnportableTests()
const exclude = [
  '**/node_modules/**',
  'dist/**',
  'results/runs/**',
  '**/*.acceptance.test.ts',
  ...unportable,
  ...unusedTools.map(testGlobForTool),
]

/** Node loads the built code itself. */
const server = { deps: { external: [/\/dist\//] } }

// All workers inherit this, so that the runs of a seed are the same on every day.
process.env.SCHISM_START_DATE = '2030-01-01'

/**
 * For tests that download nothing: Node reads these certificates at every start, which triples the time that it takes.
 */
const env = {
  NODE_EXTRA_CA_CERTS: '',
  // These tests need no container, so virtual time must not move into one.
  SCHISM_VIRTUAL_TIME: 'host',
}

/** A busy machine needs time; one that is not never waits that long. */
const expect = { poll: { timeout: 30_000 } }

const setupFiles = ['./scripts/suite/set-up.ts']

/** `npm test` has just built schism. A direct call of vitest tests the sources, because the build may be old. */
const plugins = [replaceExportGettersPlugin, ...(process.env.SCHISM_IS_BUILT ? [useBuiltModulesPlugin] : [])]

/**
 * A process that runs hundreds of files should compile cheaply, keep its code, and collect its garbage seldom and on
 * one core.
 */
const execArgv = [
  '--always-sparkplug',
  '--max-inlined-bytecode-size-cumulative=250',
  '--no-flush-bytecode',
  '--min-semi-space-size=48',
  '--max-semi-space-size=48',
  '--single-threaded-gc',
]

/** The tests of `npm test`. */
const unit = {
  plugins,
  test: {
    name: 'unit',
    setupFiles,
    include: ['**/*.test.ts'],
    exclude: [...exclude, testGlobForTool('docker'), testGlobForTool('browser')],
    expect,
    // Files share a process, and what it has loaded: none changes what another one sees.
    isolate: false,
    // Each further process would load and compile schism once more.
    maxWorkers: availableParallelism(),
    execArgv,
    server,
    env,
    // The slowest tests take a minute on a quiet machine, and several on a busy one.
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
}

/** Real containers: three files at a time, which mostly wait. */
const docker = {
  test: {
    name: 'docker',
    setupFiles,
    include: [testGlobForTool('docker')],
    exclude,
    server,
    expect,
    maxWorkers: 3,
    sequence: { groupOrder: 1 },
    testTimeout: 1_500_000,
    hookTimeout: 1_500_000,
  },
}

const browser = {
  plugins: [replaceExportGettersPlugin],
  test: {
    name: 'browser',
    setupFiles,
    include: [testGlobForTool('browser')],
    // A file that also needs containers runs with the other tests of containers.
    exclude: [...exclude, testGlobForTool('docker')],
    server,
    env,
    expect,
    fileParallelism: false,
    sequence: { groupOrder: 2 },
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
}

/** Starts the longest files first. If one of them began last, the other processes would wait for it. */
class Sequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const estimate = ({ moduleId }: TestSpecification): number =>
      estimateSeconds(withForwardSlashes(relative(import.meta.dirname, moduleId)))
    return (await super.sort(files)).toSorted((a, b) => estimate(b) - estimate(a))
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: Sequencer },
    // On a busy host, a worker needs longer to end than the default allows, and vitest would print a warning.
    teardownTimeout: 60_000,
    globalSetup: './scripts/suite/test-folder.ts',
    reporters: [new ShortReporter({ seed, unusedTools, unportable })],
    projects: [unit, docker, browser],
  },
})
