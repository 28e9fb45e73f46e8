/** Starts each node of a cluster as soon as its dependencies are started, healthy or completed. */
import { type Clock, milliseconds, seconds, sleep } from '../../../base/clock.ts'
import { EnvironmentError, NotReady } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import type { StartsAfter } from '../../../plugin/container.ts'
import { findNode } from '../../cluster.ts'
import { quoteLogs } from '../../shared/ready.ts'
import { Restarts } from '../../shared/restarts.ts'
import type { ServerNode } from './node.ts'

const DEPENDENCY_TIMEOUT_S = 60
const POLL_MS = 200

/** @throws NotReady if a dependency ends or takes too long */
export const startInOrder = async (
  nodes: readonly ServerNode[],
  clock: Clock,
  signal: AbortSignal,
): Promise<void> => {
  const starts = new Map<ServerNode, Promise<void>>()
  const waiting = { nodes, clock, signal, restarts: new Restarts(clock) }
  const start = async (node: ServerNode): Promise<void> => {
    for (const { name, until } of node.plan.spec.settings?.after ?? []) {
      await startOnce(findNode(nodes, name))
      await awaitState(findNode(nodes, name), until, waiting)
    }
    await node.start()
  }
  const startOnce = (node: ServerNode): Promise<void> => {
    if (!starts.has(node)) starts.set(node, start(node))
    return starts.get(node)!
  }
  await Promise.all(nodes.map(startOnce))
}

interface Waiting {
  readonly nodes: readonly ServerNode[]
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly restarts: Restarts
}

const awaitState = async (
  node: ServerNode,
  until: StartsAfter['until'],
  { nodes, clock, signal, restarts }: Waiting,
): Promise<void> => {
  const deadline = clock.now() + seconds(DEPENDENCY_TIMEOUT_S)
  while (until !== 'started' && !(until === 'completed' && node.exitCode === 0)) {
    signal.throwIfAborted()
    const hasEnded = node.exitCode !== undefined && !restarts.willRestart(node, node.exitCode)
    if (hasEnded || clock.now() > deadline) {
      const late = `is not ${until} after ${DEPENDENCY_TIMEOUT_S} s`
      const reason = `${node.name} ${node.exitCode === undefined ? late : `ended with ${node.exitCode}`}`
      throw new NotReady(reason, reason, await quoteLogs([node]))
    }
    if (until === 'healthy' && (await succeeds(node.exec(findHealthCommand(node))))) return
    await sleep(clock, milliseconds(POLL_MS), signal)
    await restarts.restartExited(nodes)
  }
}

/** The health check of the compose file, or else that of the image. */
const findHealthCommand = ({ name, plan: { spec, image } }: ServerNode): readonly string[] => {
  const [kind, ...words] = image.settings.Healthcheck?.Test ?? []
  if (spec.settings?.health !== undefined) return spec.settings.health
  if (kind === 'CMD') return words
  if (kind === 'CMD-SHELL') return ['/bin/sh', '-c', ...words]
  throw new EnvironmentError(
    `a service waits until ${name} is healthy, but ${name} has no healthcheck`,
  )
}
