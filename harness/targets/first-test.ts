/** Writes the first test of a project with a compose file, for `schism init`. It runs as it is, and says what to fill in. */
import { existsSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { UsageError } from '../base/errors.ts'
import { ComposeProject } from './compose/read.ts'
import { findEntryService, guessJobs, listByRole } from './compose/roles.ts'
import { listTcpPorts } from './compose/spec.ts'
import { refuseChart } from './kubernetes/objects.ts'

/** The names that docker compose looks for, in its order. */
const COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml']
const TEST_FILE = 'app.schism.js'

export interface ScaffoldedTest {
  readonly file: string
  readonly applications: readonly string[]
  readonly databases: readonly string[]
  readonly jobs: readonly string[]
}

/**
 * The compose file in a folder, followed by its override file if it has one. Empty if there is none.
 * @throws UsageError if the folder is a Helm chart instead
 */
export const findComposeFiles = (folder: string): readonly string[] => {
  const exists = (name: string): boolean => existsSync(join(folder, name))
  const main = COMPOSE_FILES.find(exists)
  if (main === undefined) refuseChart(relative('.', folder) || '.')
  return main === undefined ? [] : [main, main.replace('.y', '.override.y')].filter(exists)
}

const formatList = (names: readonly string[]): string =>
  `[${names.map((name) => `'${name}'`).join(', ')}]`

const formatTest = (
  files: readonly string[],
  { applications, databases, jobs }: Omit<ScaffoldedTest, 'file'>,
  front: { readonly service: string; readonly port: number },
): string => `// A test of this project. Run it with "npx schism test". The guide: node_modules/schism/docs/guides/applications.md
import { conserved, defineTest, eventually, exactlyOnce, idempotent } from 'schism/test'

export default defineTest({
  compose: ${files.length === 1 ? `'${files[0]}'` : formatList(files)},
  // schism kills and pauses these services, and cuts and delays the links between all.${
    databases.length === 0
      ? ''
      : `\n  // Add a database (${databases.join(', ')}) if it is meant to keep its data when it is killed.`
  }
  services: ${formatList(applications)},
  // The clients call this service. A path goes to http://${front.service}:${front.port}.
  clientServices: ${formatList([front.service])},
  // These services end when their work is done, and the clients wait for that.
  jobs: ${formatList(jobs)},

  // 1. Create what the actions need, or log in. The actions get the result as app.setup.
  // setup: (app) => app.post('/accounts', { name: 'test', balance: 100 }),
  // headers: { 'x-api-key': 'test' },

  // 2. Replace this action with what your clients do.
  actions: {
    home: async (app) => (await app.fetch('/')).status,
    // order: {
    //   input: ({ id, random }) => ({ key: \`order-\${id}\`, amount: random.int(1, 20) }),
    //   run: (app, { key, amount }) => app.post('/orders', { amount }, { 'idempotency-key': key }),
    // },
  },

  // 3. Replace this invariant with what must hold. Until then, the test shows only that ${front.service} survives the faults.
  invariants: {
    '${front.service} answers after the faults': eventually(async (app) => (await app.fetch('/')).status < 500),
    // 'each order is stored once': exactlyOnce('order', (app) => app.get('/order-keys'), ({ key }) => key),
    // 'a retry returns the same order': idempotent('order'),
    // 'the balances add up': conserved((app) => app.get('/balances'), 100),
  },
})
`

/** @throws UsageError if the test exists, or the compose file has no application to call; nothing is written then */
export const scaffoldTest = (folder: string, files: readonly string[]): ScaffoldedTest => {
  if (existsSync(join(folder, TEST_FILE)))
    throw new UsageError(`already in this folder: ${TEST_FILE}; nothing was written`)
  const project = new ComposeProject(
    files.map((name) => (folder === process.cwd() ? name : join(folder, name))),
    { shell: process.env },
  )
  const jobs = guessJobs(project)
  const applications = listByRole(project, 'application').filter((name) => !jobs.includes(name))
  const databases = listByRole(project, 'database').filter((name) => !jobs.includes(name))
  const service = findEntryService(project)
  if (service === undefined || !applications.includes(service))
    throw new UsageError(
      `${files[0]}: found ${project.names.join(', ')}; expected an application with "ports" or "expose". ` +
        `To test a database, use: schism test --compose ${files[0]} --service NAME --client NAME`,
    )
  const front = { service, port: listTcpPorts(project, service)[0]! }
  writeFileSync(
    join(folder, TEST_FILE),
    formatTest(files, { applications, databases, jobs }, front),
  )
  return { file: TEST_FILE, applications, databases, jobs }
}
