/**
 * Opens the queue of `--queue` for one command. Without an address, it also starts a Redis and a worker on this
 * machine.
 */
import { randomBytes } from 'node:crypto'
import type { BackendName } from '../../../results/contracts/backends.ts'
import { testsProgram } from '../../../results/contracts/backends.ts'
import type { SystemSpec } from '../../../results/contracts/run.ts'
import { backends, defaultConcurrency, findObstacle } from '../../backends/index.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import { Coordinator, type CoordinatorOptions } from './coordinator.ts'
import { listNeededVariables, listUserFiles, readInputs } from './inputs.ts'
import { needsPermission } from './permission.ts'
import { connect, startLocalRedis } from './redis.ts'
import { readSigner, SECRET_VARIABLE, Signer } from './signer.ts'
import { QueueWorker, type WorkerOptions } from './worker.ts'

/**
 * Determines which backends a worker can run on this host.
 * @param jobs concurrent runs; by default one per core on deterministic backends, and one at a time on the others
 * @returns in `missing`, the reason for each unavailable backend
 */
export const inspectHost = async (wanted: readonly BackendName[], jobs: number | undefined) => {
  const capacity: Partial<Record<BackendName, number>> = {}
  const whyOnlyPrograms: Partial<Record<BackendName, string>> = {}
  const missing: string[] = []
  const lacking: string[] = []
  for (const backend of wanted.map((name) => backends[name])) {
    const checks = await backend.probe({ hasServers: true })
    const noServers = checks.find(({ state }) => state === 'missing')?.says
    const obstacle = noServers && (await findObstacle(backend, { hasServers: false }))
    lacking.push(...checks.flatMap(({ name, state }) => (state === 'ok' ? [] : [name])))
    if (obstacle) missing.push(`cannot run ${backend.label}: ${obstacle}`)
    else capacity[backend.name] = jobs ?? defaultConcurrency(backend.name)
    if (noServers && !obstacle) whyOnlyPrograms[backend.name] = noServers
  }
  if (missing.length === wanted.length) throw new EnvironmentError(missing[0]!)
  const host: Pick<WorkerOptions, 'capacity' | 'abilities' | 'whyOnlyPrograms'> = {
    capacity,
    whyOnlyPrograms,
    abilities: Object.keys(abilities).filter((ability) => !lacking.includes(ability)),
  }
  return { host, missing }
}

export interface QueueRequest
  extends Omit<CoordinatorOptions, 'redis' | 'signer' | 'inputs' | 'needsPermission' | 'hasServers'> {
  /** The systems of the runs. Workers must have the same files. */
  readonly runs: readonly SystemSpec[]
  /** The number of concurrent runs for the local worker, which is started if there is no queue address. */
  readonly jobs: number | undefined
}

/** How long to wait for running workers to join a new session, in ms. */
const GREETING_MS = 1500

/** Calls `use` with a coordinator, then cleans up. @throws UsageError, or EnvironmentError if Redis is unavailable */
export const withQueue = async <T>(
  request: QueueRequest,
  use: (coordinator: Coordinator) => Promise<T>,
): Promise<T> => {
  const hasServers = request.runs.some((run) => !testsProgram(run))
  const undo: (() => unknown)[] = []
  try {
    const local = request.address === '' && (await startLocalRedis(randomBytes(12).toString('hex')))
    if (local) undo.push(local.stop)
    const address = local ? local.address : request.address
    const redis = await connect(address)
    undo.push(() => redis.disconnect())
    // No outside worker will join, so a random secret is enough.
    const isPrivate = request.address === '' && !process.env[SECRET_VARIABLE]
    const signer = isPrivate ? new Signer(randomBytes(32).toString('hex')) : readSigner()
    if (local) {
      const { host, missing } = await inspectHost(request.backends, request.jobs)
      if (missing.length > 0) throw new EnvironmentError(missing[0]!)
      const [noServers] = Object.values(host.whyOnlyPrograms ?? {})
      if (hasServers && noServers !== undefined) throw new EnvironmentError(noServers)
      const ending = new AbortController()
      // The local worker may run user code, because the same command supplied that code.
      const more = {
        address,
        redis,
        signer,
        allowsCode: true,
        printLine: () => {},
        signal: ending.signal,
      }
      const working = new QueueWorker({ ...host, ...more }).work()
      undo.push(
        () => working,
        () => ending.abort(),
      )
      request.printLine(
        isPrivate
          ? `started a queue; set ${SECRET_VARIABLE} if more workers are to join it`
          : `started a queue; more workers on this machine can join ${address}`,
      )
    }
    const inputs = {
      ...readInputs(request.runs.flatMap(listUserFiles)),
      variables: listNeededVariables(request.runs),
    }
    const coordinator = new Coordinator({
      ...request,
      address,
      redis,
      signer,
      inputs,
      needsPermission: request.runs.some(needsPermission),
      hasServers,
    })
    undo.push(() => coordinator.close())
    // Wait briefly for workers to join, because the order of CI cases depends on the number of workers.
    await coordinator.awaitWorker(request.backends[0] ?? 'sim', AbortSignal.timeout(GREETING_MS))
    return await use(coordinator)
  } finally {
    for (const step of undo.toReversed()) await step()
  }
}
