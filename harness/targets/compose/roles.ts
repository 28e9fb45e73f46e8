/** Tells the applications of a compose file from their databases, so that a test needs no list of services. */
import type { Protocol } from '../../plugin/protocol.ts'
import { namesDatabase } from './databases.ts'
import type { ComposeProject } from './read.ts'
import { countReplicas, isJob, matchServices, type WantedServices } from './select.ts'
import { findHealthCommand, listTcpPorts, readRestartPolicy } from './spec.ts'

/**
 * `job`: it ends when its work is done. `idle`: it only holds commands. `optional`: it has a profile, or no replicas.
 */
export type ServiceRole = 'application' | 'database' | 'job' | 'idle' | 'optional'

const DATABASE_PORTS = [1433, 2181, 2379, 3306, 4222, 5432, 5672, 6379, 9042, 9092, 11211, 26257, 27017]

const IDLE = /\b(sleep (inf(inity)?|\d{4,})|tail -[fF] \/dev\/null)$/

export const findRole = (file: ComposeProject, name: string): ServiceRole => {
  if (file.hasProfile(name) || countReplicas(file, name) === 0) return 'optional'
  if (isJob(file, name)) return 'job'
  const { entrypoint = [], command = [] } = file.service(name)
  const argv = [...entrypoint, ...command]
  if (IDLE.test(argv.join(' ').trim())) return 'idle'
  const isDatabase = namesDatabase(file, name) || listTcpPorts(file, name).some((port) => DATABASE_PORTS.includes(port))
  return isDatabase ? 'database' : 'application'
}

export const listByRole = (file: ComposeProject, ...roles: readonly ServiceRole[]): string[] =>
  file.names.filter((name) => roles.includes(findRole(file, name)))

const firstFilled = (...lists: readonly (readonly string[])[]): readonly string[] =>
  lists.find(({ length }) => length > 0) ?? []

/**
 * Guesses the application that the outside world calls. It prefers one with a published port, then one that the project
 * builds, then one that no other application depends on, and then the first that is not called a worker. `schism init`
 * writes the guess into the test.
 */
export const findEntryService = (file: ComposeProject, preferred: readonly string[] = []) => {
  const withPort = [...preferred, ...listByRole(file, 'application', 'database')].filter(
    (name) => listTcpPorts(file, name).length > 0,
  )
  const applications = withPort.filter((name) => findRole(file, name) === 'application')
  const rank = (name: string): number => {
    const { ports = [], build, image = '' } = file.service(name)
    const isBuilt = build !== undefined || file.findBuilder(image) !== undefined
    const isNeeded = applications.some((other) => file.service(other).depends_on?.[name])
    const isWorker = /worker|scheduler|consumer/.test(name)
    return 4 * Number(ports.length > 0) + 2 * Number(isBuilt) + Number(!isNeeded) + 0.5 * Number(!isWorker)
  }
  const chosen = applications.filter((name) => preferred.includes(name))
  return firstFilled(
    chosen.filter((name) => rank(name) >= 4),
    applications,
    withPort,
  )
    .toSorted((a, b) => rank(b) - rank(a))
    .at(0)
}

/**
 * Templates often have a container that waits for the others, says that they are ready, and ends. Nobody calls such a
 * service.
 */
const mayBeOneShot = (file: ComposeProject, name: string): boolean => {
  const { depends_on, healthcheck } = file.service(name)
  const isCalled = listTcpPorts(file, name).length > 0 || healthcheck !== undefined
  const isNeeded = (other: string): boolean =>
    !file.hasProfile(other) && file.service(other).depends_on?.[name] !== undefined
  const isWaiting = depends_on !== undefined || /health|check|setup|init|ready/.test(name)
  return !file.manifests && isWaiting && !isCalled && !file.names.some(isNeeded)
}

/**
 * Fills in the services that the user has not chosen. A client of the whole project starts all, as `docker compose up`
 * does.
 */
export const completeSelection = (file: ComposeProject, asked: WantedServices, { runs }: Protocol): WantedServices => {
  if (runs === undefined) return asked
  const servers = listByRole(file, 'application', 'database')
  const usual =
    runs === 'commands' ? servers.filter((name) => !mayBeOneShot(file, name)) : listByRole(file, 'application')
  const services = firstFilled(asked.services, usual, servers, file.names)
  const front = findEntryService(file, matchServices(file, services))
  const usualClients = runs === 'commands' ? listByRole(file, 'idle') : front === undefined ? [] : [file.groupOf(front)]
  const helpers = listByRole(file, 'application', 'database', 'job', 'idle').filter((name) =>
    file.selectable.includes(name),
  )
  return {
    services,
    clientServices: firstFilled(asked.clientServices ?? [], usualClients),
    helpers: [...(asked.helpers ?? []), ...helpers],
  }
}

/** Whether nothing says that a service must keep running: it has no port and no health check. */
export const mayFinish = (file: ComposeProject, name: string): boolean =>
  listTcpPorts(file, name).length === 0 && findHealthCommand(file.service(name)) === undefined

/**
 * Guesses the services that stand in for a third party, such as a payment provider. An application with a database
 * calls them, and they have nowhere to keep their own data. Killing one would lose it, as no real provider does.
 */
export const guessStandIns = (file: ComposeProject): readonly string[] => {
  const listNeeded = (name: string): readonly string[] => Object.keys(file.service(name).depends_on ?? {})
  const applications = listByRole(file, 'application')
  const databases = listByRole(file, 'database')
  const callers = applications.filter((name) => listNeeded(name).some((other) => databases.includes(other)))
  return applications.filter((name) => {
    const { ports = [], volumes = [] } = file.service(name)
    const isAlone = ports.length + listNeeded(name).length === 0 && volumes.every((mount) => mount.read_only)
    return isAlone && callers.some((caller) => listNeeded(caller).includes(name))
  })
}

const JOB_WORDS = /(^|[^a-z])(migrat\w*|seed\w*|init|setup|bootstrap|create\w*|fixtures?)([^a-z]|$)/i

/** Guesses the jobs of a project, for `schism init`. Manifests declare theirs. */
export const guessJobs = (file: ComposeProject): readonly string[] =>
  listByRole(file, 'application', 'database', 'job').filter(
    (name) =>
      !file.manifests &&
      (isJob(file, name) ||
        (JOB_WORDS.test(name) && mayFinish(file, name) && readRestartPolicy(file.service(name)) !== 'always')),
  )
