/** Opens the queue of `--queue` for one command. Without an address, it also starts a Redis and a worker on this machine. */
import { randomBytes } from 'node:crypto'
import type { RunSpec, SystemSpec } from '../../../results/run.ts'
import type { ClusterName } from '../../../results/run-parameters.ts'
import { testsProgram } from '../../../results/user-system.ts'
import { dockerCluster } from '../../backends/docker/docker.ts'
import { whyNoLockstep, whyNoLockstepServers } from '../../backends/lockstep/environment.ts'
import { checkQemu } from '../../backends/vm/qemu.ts'
import { EnvironmentError, UsageError } from '../../base/errors.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import { backends, defaultConcurrency } from '../../run/backends.ts'
import { Coordinator, type CoordinatorOptions } from './coordinator.ts'
import { listNeededVariables, listUserFiles, readInputs } from './inputs.ts'
import { needsPermission } from './permission.ts'
import { connect, startLocalRedis } from './redis.ts'
import { readSigner, SECRET_VARIABLE, Signer } from './signer.ts'
import { QueueWorker, type WorkerOptions } from './worker.ts'

/**
 * Determines which backends a worker can run on this machine.
 * @param jobs concurrent runs; by default one per core on deterministic backends, and one at a time on the others
 * @returns in `missing`, the reason for each unavailable backend
 */
export const inspectMachine = async (wanted: readonly ClusterName[], jobs: number | undefined) => {
  const needsEngine = wanted.includes('docker') || wanted.includes('vm')
  const support = needsEngine ? await dockerCluster.support() : []
  const noEngine = support.find(({ state }) => state === 'missing')?.says
  const qemu = wanted.includes('vm') ? await checkQemu() : undefined
  const noLockstep = wanted.includes('lockstep') ? await whyNoLockstep() : undefined
  const reasons = {
    lockstep: noLockstep && `the supervisor ${noLockstep}`,
    docker: noEngine,
    vm: noEngine ?? (qemu?.state === 'ok' ? undefined : qemu?.says),
  }
  const reasonOf = (cluster: ClusterName) => reasons[cluster as keyof typeof reasons]
  const possible = wanted.filter((cluster) => reasonOf(cluster) === undefined)
  const missing = wanted
    .filter((cluster) => !possible.includes(cluster))
    .map((cluster) => `cannot run ${backends[cluster].label}: ${reasonOf(cluster)}`)
  if (possible.length === 0) throw new EnvironmentError(missing[0]!)
  const noServers = possible.includes('lockstep') ? await whyNoLockstepServers() : undefined
  const lacking = support.flatMap(({ name, state }) => (state === 'ok' ? [] : [name]))
  const machine: Pick<WorkerOptions, 'capacity' | 'abilities' | 'whyOnlyPrograms'> = {
    whyOnlyPrograms: noServers && `the supervisor ${noServers}; use --cluster vm`,
    capacity: Object.fromEntries(
      possible.map((cluster) => [cluster, jobs ?? defaultConcurrency(cluster)]),
    ),
    abilities: Object.keys(abilities).filter((ability) => !lacking.includes(ability)),
  }
  return { machine, missing }
}

/** A run whose backend is not chosen yet may end up on virtual time. */
const mayRunServersInLockstep = (run: SystemSpec & Partial<RunSpec>): boolean =>
  (run.cluster ?? 'lockstep') === 'lockstep' && !testsProgram(run)

export interface QueueRequest
  extends Omit<
    CoordinatorOptions,
    'redis' | 'signer' | 'inputs' | 'needsPermission' | 'hasServers'
  > {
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
  if (request.clusters.includes('hosts'))
    throw new UsageError(
      '--queue: cannot be combined with --hosts, because runs would disturb each other',
    )
  const hasServers = request.runs.some(mayRunServersInLockstep)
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
      const { machine, missing } = await inspectMachine(request.clusters, request.jobs)
      if (missing.length > 0) throw new EnvironmentError(missing[0]!)
      if (hasServers && machine.whyOnlyPrograms) throw new EnvironmentError(machine.whyOnlyPrograms)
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
      const working = new QueueWorker({ ...machine, ...more }).work()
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
    await coordinator.awaitWorker(request.clusters[0] ?? 'sim', AbortSignal.timeout(GREETING_MS))
    return await use(coordinator)
  } finally {
    for (const step of undo.toReversed()) await step()
  }
}
