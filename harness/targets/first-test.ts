/**
 * Writes the first test of a project with a compose file, for `schism init`. It runs as it is, and says what to fill
 * in.
 */

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join, relative } from 'node:path'
import { withFileError } from '../../results/store.ts'
import { UsageError } from '../base/errors.ts'
import { ComposeEnvironment } from './compose/environment.ts'
import { ComposeProject } from './compose/read.ts'
import { findEntryService, guessJobs, guessStandIns, listByRole, type ServiceRole } from './compose/roles.ts'
import { listTcpPorts } from './compose/spec.ts'
import { quote } from './har/code.ts'
import type { VisitCode } from './har/write.ts'
import { refuseChart } from './kubernetes/objects.ts'

/** The names that docker compose looks for, in its order. */
const COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml']
export const TEST_FILE = 'app.schism.js'

/** What the compose file says about a test, before its visit is known. */
export interface FirstTest {
  readonly applications: readonly string[]
  readonly databases: readonly string[]
  readonly standIns: readonly string[]
  readonly jobs: readonly string[]
  /** @param imports further lines of imports */
  format(visit: VisitCode, imports?: string): string
}

/** What the user lets the containers do. */
export type Allowances = Readonly<Record<'allowCapabilities' | 'allowMounts', readonly string[]>>

/**
 * The files in `COMPOSE_FILE`, or else the compose file of a project and its override file. Empty if there is none.
 * @throws UsageError if the folder is a Helm chart instead, or if it has several compose files and none with a usual
 * name
 */
export const findComposeFiles = (folder: string): readonly string[] => {
  const environment = ComposeEnvironment.of(process.env).forProject(folder, [])
  const listed = environment.value('COMPOSE_FILE')
  if (listed) return listed.split(environment.value('COMPOSE_PATH_SEPARATOR') || delimiter)
  const exists = (name: string): boolean => existsSync(join(folder, name))
  const main = COMPOSE_FILES.find(exists) ?? findUnusualFile(folder)
  return main === undefined ? [] : [main, main.replace(/\.ya?ml$/, '.override$&')].filter(exists)
}

/** Looks for a compose file with another name, or in a folder such as `docker/`. */
const findUnusualFile = (folder: string): string | undefined => {
  refuseChart(relative('.', folder) || '.')
  const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => name[0] !== '.')
  const found = entries.flatMap((entry) => {
    const { name } = entry
    if (entry.isDirectory())
      return COMPOSE_FILES.map((file) => `${name}/${file}`).filter((file) => existsSync(join(folder, file)))
    const isYaml = entry.isFile() && /(?<!\.override)\.ya?ml$/.test(name)
    return isYaml && /^\uFEFF?services:/m.test(readFileSync(join(folder, name), 'utf8')) ? [name] : []
  })
  if (found.length > 1)
    throw new UsageError(`found the compose files ${found.join(', ')}; expected --compose with one of them`)
  return found[0]
}

/** Docker Compose reads only the `.env` beside its file, so a project that has it elsewhere passes `--env-file`. */
const findEnvFiles = (folder: string, compose: string): readonly string[] =>
  existsSync(join(folder, '.env')) && !existsSync(join(folder, dirname(compose), '.env')) ? ['.env'] : []

const formatList = (names: readonly string[]): string => `[${names.map(quote).join(', ')}]`

const formatFiles = (files: readonly string[], lists: Readonly<Record<string, readonly string[]>>): string =>
  [
    `compose: ${files.length === 1 ? quote(files[0]!) : formatList(files)},`,
    ...Object.entries(lists).flatMap(([field, names]) => (names.length === 0 ? [] : `${field}: ${formatList(names)},`)),
  ].join('\n  ')

export const EXAMPLE: VisitCode = {
  helpers: '',
  variables: [],
  fields: `  // 1. Log in, or create what the visit needs. Cookies are kept, and the steps get the result as app.setup.
  // setup: (app) => app.post('/login', { user: 'test', password: 'test' }),
  // headers: ({ token }) => ({ authorization: \`Bearer \${token}\` }),

  // 2. Replace this step with what one user does, in order. A step gets the results of the earlier ones.
  visit: {
    home: async (app) => (await app.fetch('/')).status,
    // team: (app) => app.post('/teams', { name: 'red' }),
    // join: (app, { team }) => app.post(\`/teams/\${team.id}/members\`, { user: 'ada' }),
  },

  // 3. Replace this read with some that show what the steps have changed. Until then, the verdict is unknown.
  reads: {
    status: async (app) => (await app.fetch('/')).status,
    // teams: (app) => app.get('/teams'),
  },`,
}

const formatTest = (
  files: string,
  { applications, databases, standIns, jobs }: Omit<FirstTest, 'format'>,
  front: { readonly service: string; readonly port: number },
  { helpers, fields }: VisitCode,
  imports = '',
): string => `// A test of this project. The guide: node_modules/schism/docs/guides/visits.md
import { atomic, defineTest } from 'schism/test'
${imports}
${helpers}export default defineTest({
  ${files}
  // schism kills and pauses these services, and cuts and delays the links between all.${
    databases.length + standIns.length === 0
      ? ''
      : `\n  // Add another (${[...databases, ...standIns].join(', ')}) if it is meant to keep its data when it is killed.`
  }
  services: ${formatList(applications)},
  // The clients call this service. A path goes to http://${front.service}:${front.port}.
  clientServices: ${formatList([front.service])},
  // These services end when their work is done, and the clients wait for that.
  jobs: ${formatList(jobs)},
  // A proxy answers with 502, 503 or 504 until the services behind it have started.
  ready: async (app) => (await app.fetch('/', { redirect: 'manual' })).status < 502,

${fields}

  // With races and faults, the answers and the reads must be those of the same calls, made one after the other.
  invariants: { 'calls are atomic': atomic() },
})
`

/** Never overwrites a file. */
export const writeNewFile = (name: string, text: string): void => {
  if (existsSync(name)) throw new UsageError(`already in this folder: ${name}; nothing was written`)
  withFileError(name, 'cannot be written', () => writeFileSync(name, text))
}

/** @throws UsageError if the compose file has no application to call */
export const planFirstTest = (folder: string, files: readonly string[], allowances: Allowances): FirstTest => {
  const locate = (name: string): string => (folder === process.cwd() ? name : join(folder, name))
  const envFiles = findEnvFiles(folder, files[0]!)
  const project = new ComposeProject(files.map(locate), {
    shell: process.env,
    envFiles: envFiles.map(locate),
  })
  const jobs = guessJobs(project)
  const standIns = guessStandIns(project)
  const listGroups = (role: ServiceRole) => {
    const names = listByRole(project, role).filter((name) => ![...jobs, ...standIns].includes(name))
    return [...new Set(names.map((name) => project.groupOf(name)))]
  }
  const [applications, databases] = [listGroups('application'), listGroups('database')]
  const service = findEntryService(project)
  if (service === undefined || !applications.includes(project.groupOf(service)))
    throw new UsageError(
      `${files[0]}: found ${project.names.join(', ')}; expected an application with "ports" or "expose". ` +
        `To test a database, use: npx schism test --compose ${files[0]} --service NAME --client NAME`,
    )
  const front = { service: project.groupOf(service), port: listTcpPorts(project, service)[0]! }
  const roles = { applications, databases, standIns, jobs }
  const head = formatFiles(files, { envFiles, ...allowances })
  return { ...roles, format: (visit, imports) => formatTest(head, roles, front, visit, imports) }
}
