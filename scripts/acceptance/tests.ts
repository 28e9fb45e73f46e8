/** Runs the container tests of a system. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { JsonTestResults } from 'vitest/node'
import { SUPERVISED_SYSTEMS } from '../../harness/backends/virtual-time/support.ts'
import type { System } from '../../harness/index.ts'
import { pluralize } from '../../results/report/text.ts'
import type { Check, Context, Outcome } from './part.ts'

interface Tests {
  readonly name: string
  readonly file: string
  /** A part of the title of the only test to run. */
  readonly title?: string
  covers(name: string, system: System): boolean
}

const only =
  (...systems: readonly string[]) =>
  (name: string): boolean =>
    systems.includes(name)

const isLibrary = ({ image }: System): boolean => 'modules' in image

const AGREEMENT = 'harness/backends/virtual-time/servers/agreement.virtual-time.docker.test.ts'

/** The systems that have a file of tests in their own folder. */
const ownTests = {
  galera: 'sql/galera/galera.acceptance',
  mariadb: 'sql/mariadb/mariadb.acceptance',
  mongodb: 'mongodb/mongodb.acceptance',
  nats: 'nats/nats.acceptance',
  postgres: 'sql/postgres/postgres.docker',
  'postgres-replicated': 'sql/postgres-replicated/postgres-replicated.acceptance',
  rabbitmq: 'rabbitmq/rabbitmq.acceptance',
  zookeeper: 'zookeeper/zookeeper.acceptance',
}

export const TESTS: readonly Tests[] = [
  {
    name: 'conformance',
    file: 'systems/conformance.docker.test.ts',
    covers: (_, system) => !isLibrary(system),
  },
  {
    name: 'short runs',
    file: 'systems/short-runs.acceptance.test.ts',
    covers: (name, system) => isLibrary(system) || name === 'garage',
  },
  ...Object.entries(ownTests).map(([system, file]) => ({
    name: 'own tests',
    file: `systems/${file}.test.ts`,
    covers: only(system),
  })),
  {
    name: 'isolated leader',
    file: 'systems/isolated-leader.docker.test.ts',
    covers: only('consul', 'etcd'),
  },
  {
    name: 'lost writes',
    file: 'systems/redis/lost-writes.docker.test.ts',
    covers: only('redis-cluster', 'redis-sentinel'),
  },
  {
    name: 'generated SQL',
    file: 'systems/sql/generated/generated.acceptance.test.ts',
    covers: only('mariadb', 'postgres'),
  },
  {
    name: 'protocol',
    file: 'systems/protocols/protocols.docker.test.ts',
    covers: only('etcd', 'mariadb', 'postgres', 'redis-sentinel'),
  },
  { name: 'protocol', file: 'systems/protocols/s3.acceptance.test.ts', covers: only('minio') },
  {
    name: 'agreement',
    file: AGREEMENT,
    title: 'as it does in containers',
    covers: only(...SUPERVISED_SYSTEMS),
  },
  {
    name: 'exact repetition',
    file: AGREEMENT,
    title: 'gives the same bytes',
    covers: only(...SUPERVISED_SYSTEMS),
  },
]

/**
 * The first lines of each failure in Vitest's output. Its JSON report lacks the errors of hooks, which start the
 * clusters.
 */
const listFailures = (stderr: string): readonly string[] =>
  [...stderr.matchAll(/^ FAIL .*?([^>\n]*)\n(?! FAIL)(.*)/gm)].map(([, title, error]) => `${title!.trim()}: ${error}`)

type TestFile = Omit<Tests, 'covers'>

const runTests = async ({ exec, folder }: Context, { file, title }: TestFile, system: string): Promise<Outcome> => {
  const report = join(folder, 'report.json')
  const { exitCode, stderr } = await exec(
    [
      process.execPath,
      'node_modules/vitest/vitest.mjs',
      'run',
      file,
      '--config=scripts/acceptance/vitest.config.ts',
      '--reporter=verbose',
      '--reporter=json',
      `--outputFile=${report}`,
      ...(title === undefined ? [] : [`--testNamePattern=${title}`]),
    ],
    { SCHISM_SYSTEM: system },
  )
  if (exitCode !== 0) return { passed: false, note: listFailures(stderr).join('; ') || `exit code ${exitCode}` }
  // Vitest also succeeds if no title matches.
  const { numPassedTests }: JsonTestResults = JSON.parse(readFileSync(report, 'utf8'))
  return { passed: numPassedTests > 0, note: `${pluralize(numPassedTests, 'test')} passed` }
}

export const defineTestCheck = (tests: TestFile, system = ''): Check => ({
  name: tests.name,
  run: (context) => runTests(context, tests, system),
})

export const listTestChecks = (name: string, system: System): readonly Check[] =>
  TESTS.filter((tests) => tests.covers(name, system)).map((tests) => defineTestCheck(tests, name))
