/** Starts each node of a cluster as soon as its dependencies are started, healthy or completed. */
import { type Clock, milliseconds, seconds, sleep } from '../../../base/clock.ts'
import { NotReady } from '../../../base/errors.ts'
import type { StartsAfter } from '../../../plugin/container.ts'
import { findNode } from '../../cluster.ts'
import { passesCheck, requireHealthCheck } from '../../shared/lifecycle.ts'
import { quoteLogs } from '../../shared/ready.ts'
import { chooseDependencyTimeoutMs, Restarts } from '../../shared/restarts.ts'
import type { ServerNode } from './node.ts'

const POLL_MS = 200
/** A start says what it waits for after this time. */
const SLOW_S = 5

/** @throws NotReady if a dependency ends or takes too long */
export const startInOrder = async (
  nodes: readonly ServerNode[],
  context: Omit<Waiting, 'nodes' | 'restarts'>,
): Promise<void> => {
  const starts = new Map<ServerNode, Promise<void>>()
  const waiting = { ...context, nodes, restarts: new Restarts(context.clock) }
  const start = async (node: ServerNode): Promise<void> => {
    for (const { name, until } of node.plan.spec.settings?.after ?? []) {
      await startOnce(findNode(nodes, name))
      await awaitState(findNode(nodes, name), until, waiting)
    }
    if (node.plan.spec.settings?.schedule === undefined) await node.start()
  }
  const startOnce = (node: ServerNode): Promise<void> => starts.getOrInsertComputed(node, start)
  await Promise.all(nodes.map(startOnce))
}

interface Waiting {
  readonly nodes: readonly ServerNode[]
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly restarts: Restarts
  readonly progress: (line: string) => void
}

const awaitState = async (
  node: ServerNode,
  until: StartsAfter['until'],
  { nodes, clock, signal, restarts, progress }: Waiting,
): Promise<void> => {
  const begun = clock.now()
  const timeoutMs = chooseDependencyTimeoutMs(until, node.lifecycle)
  const health = until === 'healthy' ? requireHealthCheck(node.name, node.lifecycle) : undefined
  let checkAt = node.startedAt + milliseconds(health?.pauseMs(0) ?? 0)
  let hasTold = false
  while (until !== 'started' && !(until === 'completed' && node.exitCode === 0)) {
    signal.throwIfAborted()
    const hasEnded = node.exitCode !== undefined && !restarts.willRestart(node, node.exitCode)
    if (hasEnded || clock.now() - begun > milliseconds(timeoutMs)) {
      const late = `is not ${until} after ${timeoutMs / 1000} s`
      const reason = `${node.name} ${node.exitCode === undefined ? late : `ended with exit code ${node.exitCode}`}`
      throw new NotReady(reason, reason, await quoteLogs([node]))
    }
    if (health && clock.now() >= checkAt) {
      if (await passesCheck(clock, health, (argv) => node.exec(argv))) return
      checkAt = clock.now() + milliseconds(health.pauseMs((clock.now() - node.startedAt) / 1e6))
    }
    if (!hasTold && clock.now() - begun > seconds(SLOW_S)) {
      hasTold = true
      progress(`waiting: ${node.name} is not ${until} yet`)
    }
    await sleep(clock, milliseconds(POLL_MS), signal)
    await restarts.restartExited(nodes)
  }
}
