/** The two ways to get a cluster: start one, or attach to containers that already run. */
import { fileURLToPath } from 'node:url'
import { OwnerConnection } from './connection.ts'
import { ClusterHandle } from './handle.ts'
import type { AttachOptions, ClusterOptions, ClusterSource, ContainerReference, TestCluster } from './types.ts'

/**
 * Starts a system in Docker containers, and returns when it serves. Connect to it with your own drivers.
 *
 * Stop it with `await using` or `stop()`. If your process ends first, even by SIGKILL, schism removes the containers.
 *
 * @param source a name from `schism list`, the path or URL of a system file, or `{ compose: FILE }`. Relative paths are
 * resolved from the working directory
 * @throws UsageError for an unknown system or option, before anything starts
 * @throws EnvironmentError without a container engine, and its subclass NotReady if the system does not serve in time
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { startCluster } from 'schism/cluster'
 *
 * const cluster = await startCluster('etcd', { nodes: 1 })
 * try {
 *   assert.equal(cluster.endpoint('n1', 2379).port, 2379)
 *   const pause = await cluster.inject('pause', { targets: ['n1'] })
 *   assert.match(pause.evidence.summary, /1 of 1 nodes frozen/)
 *   await pause.heal()
 * } finally {
 *   await cluster.stop()
 * }
 * ```
 */
export const startCluster = (source: ClusterSource, options: ClusterOptions = {}): Promise<TestCluster> =>
  open('start', () => describeSource(source), options)

/**
 * Attaches to running containers, such as those of Testcontainers, so that faults can be injected into them.
 *
 * schism never removes them. It heals them at `stop()`, and also if your process dies. Network, process, clock and
 * resource faults work; for other faults, and if a container's settings forbid one, `inject` throws the reason.
 *
 * @param containers by the names that plans use for them: `{ redis: startedContainer, app: 'my-container' }`
 * @throws UsageError if a container does not exist or does not run
 * @throws EnvironmentError without a container engine
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { attachContainers, type ContainerReference } from 'schism/cluster'
 *
 * // With Testcontainers, `redis` is the result of `await new GenericContainer('redis:7').start()`.
 * const pauseBriefly = async (redis: ContainerReference) => {
 *   const cluster = await attachContainers({ redis })
 *   try {
 *     await cluster.inject('pause', { targets: ['redis'] })
 *   } finally {
 *     await cluster.stop()
 *   }
 * }
 * await assert.rejects(pauseBriefly('no-such-id'), /redis: the engine has no container/)
 * ```
 */
export const attachContainers = (
  containers: Readonly<Record<string, ContainerReference>>,
  options: AttachOptions = {},
): Promise<TestCluster> => open('attach', () => describeContainers(containers), options)

const open = async (
  operation: 'start' | 'attach',
  describe: () => unknown,
  options: ClusterOptions,
): Promise<TestCluster> => {
  const { signal: _, onProgress: __, ...settings } = options
  const subject = describe()
  const connection = new OwnerConnection(options)
  try {
    await connection.call(operation, subject, settings)
    return new ClusterHandle(connection, await connection.call('list'))
  } catch (error) {
    // Ignore errors from the cleanup, because the original error is more useful.
    await connection.stop().catch(() => {})
    throw error
  }
}

// These functions only convert the arguments to plain data. The owner validates them, because zod is slow to load.

const describeSource = (source: ClusterSource): unknown =>
  typeof source === 'object' && source !== null && 'compose' in source
    ? { ...source, compose: [source.compose].flat().map(toPath) }
    : toPath(source)

const toPath = (file: string | URL): unknown => (String(file).startsWith('file:') ? fileURLToPath(String(file)) : file)

const describeContainers = (containers: Readonly<Record<string, ContainerReference>>): unknown => {
  const idOf = (container: unknown): unknown => (container as { getId?(): string } | undefined)?.getId?.() ?? container
  // Users may pass one container instead of a map. Its fields may not be serializable, so send null, which the owner
  // rejects.
  if (typeof containers !== 'object' || Array.isArray(containers)) return null
  if (containers === null || typeof containers.getId === 'function') return null
  const ids = Object.entries(containers).map(([name, container]) => [name, idOf(container)])
  return Object.fromEntries(ids.map(([name, id]) => [name, typeof id === 'string' ? id : null]))
}
