/**
 * Waits until the system serves. The system itself says whether it does. A node whose process ended ends the wait at
 * once, because nothing would start it again.
 */
import { milliseconds, realClock, sleep } from '../../clock.ts'
import { BrokenClient, messageOf, NotReady, UsageError } from '../../errors.ts'
import { inspectNode } from './containers.ts'
import { lastLines } from './logs.ts'
import type { DockerNode } from './node.ts'

const pollMs = 50
/** Every tenth time the nodes' processes are looked at too. */
const pollsPerInspection = 10
const quotedLines = 5

interface ReadyRequest {
  readonly systemName: string
  readonly nodes: readonly DockerNode[]
  readonly deadlineMs: number
  readonly signal: AbortSignal
  /** Resolves when the system serves; throws the reason while it does not. */
  readonly ask: (signal: AbortSignal) => Promise<void>
}

export const awaitReady = async (request: ReadyRequest): Promise<void> => {
  const { systemName, deadlineMs, signal, ask, nodes } = request
  const deadline = AbortSignal.timeout(deadlineMs)
  const either = AbortSignal.any([signal, deadline])
  let reason = 'it did not answer'
  for (let poll = 1; !deadline.aborted; poll++) {
    const answer = await askOnce(ask, either)
    signal.throwIfAborted()
    if (answer === undefined) return
    // The deadline interrupts the last question, whose answer would hide the real reason.
    if (!deadline.aborted) reason = answer
    if (poll % pollsPerInspection === 0) await failIfOneEnded(request)
    await sleep(realClock(), milliseconds(pollMs))
  }
  await failIfOneEnded(request)
  const quoted = await quoteLogs(nodesNamedIn(reason, nodes))
  throw new NotReady(
    `${systemName} is not ready after ${deadlineMs / 1000} s: ${reason}${quoted}`,
    reason,
  )
}

/**
 * Returns why the system does not serve, or undefined when it does; at the latest when the signal aborts.
 * @throws UsageError, BrokenClient when it never will
 */
const askOnce = (ask: ReadyRequest['ask'], signal: AbortSignal): Promise<string | undefined> =>
  new Promise((resolve, reject) => {
    const interrupt = () => resolve('it did not answer in time')
    signal.addEventListener('abort', interrupt)
    ask(signal)
      .then(
        () => resolve(undefined),
        (error: unknown) =>
          error instanceof UsageError || error instanceof BrokenClient
            ? reject(error)
            : resolve(messageOf(error)),
      )
      .finally(() => signal.removeEventListener('abort', interrupt))
  })

const failIfOneEnded = async ({ nodes, systemName }: ReadyRequest): Promise<void> => {
  const states = await Promise.all(
    nodes.map(async (node) => ({ node, ...(await inspectNode(node)).State })),
  )
  const ended = states.filter(({ Running }) => !Running)
  if (ended.length === 0) return
  const names = ended.map(({ node, ExitCode }) => `${node.name} (exit code ${ExitCode})`)
  const quoted = await quoteLogs(ended.map(({ node }) => node))
  const reason = `${names.join(', ')} ended`
  throw new NotReady(`${systemName} is not ready: ${reason}${quoted}`, reason)
}

/** The nodes that a reason names, or all of them. */
const nodesNamedIn = (reason: string, nodes: readonly DockerNode[]): readonly DockerNode[] => {
  const named = nodes.filter(({ name, addresses }) =>
    reason.split(/[^\w.-]+/).some((word) => word === name || word.startsWith(addresses.ipv4)),
  )
  return named.length > 0 ? named : nodes
}

const quoteLogs = async (nodes: readonly DockerNode[]): Promise<string> => {
  const quotes = await Promise.all(
    nodes.map(async (node) => {
      const lines = await lastLines(node, quotedLines)
      return lines.length === 0
        ? [`  ${node.name} printed nothing`]
        : lines.map((line) => `  ${node.name}: ${line}`)
    }),
  )
  return `\n${quotes.flat().join('\n')}`
}
