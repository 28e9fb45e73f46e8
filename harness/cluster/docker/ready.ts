/**
 * Waits until the system serves. The system itself says whether it does. A node whose process ended ends the wait at
 * once, because nothing would start it again. A failure names the nodes at fault and quotes their logs.
 */
import { findLoggedError } from '../../../checkers/shared/log-patterns.ts'
import { milliseconds, realClock, sleep } from '../../clock.ts'
import { BrokenClient, messageOf, NotReady, UsageError } from '../../errors.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import { inspectNode } from './containers.ts'
import { lastLines } from './logs.ts'
import type { DockerNode } from './node.ts'

const POLL_MS = 50
/** How often the nodes' processes are looked at. */
const INSPECTION_MS = 1000

interface ReadyRequest {
  readonly systemName: string
  readonly nodes: readonly DockerNode[]
  /** They may end when their work is done. */
  readonly helpers?: readonly DockerNode[]
  /** Whether the system has never served yet. */
  readonly isStart?: boolean
  readonly askedNodes?: AskedNodes
  readonly deadlineMs: number
  readonly signal: AbortSignal
  /** Resolves when the system serves; throws the reason while it does not. */
  readonly ask: (signal: AbortSignal) => Promise<void>
}

/**
 * Notes whose addresses are asked for. A check that hangs, or fails with "fetch failed", names no node; the nodes that it
 * asked last are then the best guess.
 */
export class AskedNodes {
  /** Those that were asked for in one go. */
  last = new Set<string>()
  private isAsking = false

  watch(node: ClusterNode): ClusterNode {
    const endpoint: ClusterNode['endpoint'] = (port) => {
      if (!this.isAsking) {
        this.isAsking = true
        this.last = new Set()
        queueMicrotask(() => {
          this.isAsking = false
        })
      }
      this.last.add(node.name)
      return node.endpoint(port)
    }
    return { ...node, endpoint }
  }
}

/** @throws NotReady; UsageError or BrokenClient if the system says that it will never serve */
export const awaitReady = async (request: ReadyRequest): Promise<void> => {
  const { deadlineMs, signal, isStart } = request
  const over = new AbortController()
  const either = AbortSignal.any([signal, over.signal])
  const cancelDeadline = realClock().after(milliseconds(deadlineMs), () => over.abort())
  // The inspections run beside the questions, because a question to a dead node may hang until the deadline.
  const asking = askUntil(request, either)
  const inspecting = inspectUntil(request, either).then(() => asking)
  const failure = await Promise.race([asking, inspecting]).finally(() => {
    cancelDeadline()
    over.abort()
  })
  signal.throwIfAborted()
  if (failure !== undefined) {
    await failIfOneEnded(request)
    throw await explainFailure(request, failure)
  }
  // A node that no check asks, such as a worker, may have ended while the others serve.
  if (isStart) await failIfOneEnded({ ...request, helpers: [] })
}

/** @returns why the system does not serve when the signal aborts; undefined as soon as it does */
const askUntil = async (
  { ask, askedNodes }: ReadyRequest,
  signal: AbortSignal,
): Promise<Failure | undefined> => {
  let failure: Failure | undefined
  while (!signal.aborted) {
    const reason = await askOnce(ask, signal)
    if (reason === undefined) return undefined
    // The deadline interrupts the last question, whose answer would hide the real reason.
    if (signal.aborted) break
    failure = { reason, asked: askedNodes?.last }
    await sleep(realClock(), milliseconds(POLL_MS), signal)
  }
  return failure ?? { reason: NO_ANSWER, asked: askedNodes?.last }
}

const inspectUntil = async (request: ReadyRequest, signal: AbortSignal): Promise<void> => {
  for (;;) {
    await sleep(realClock(), milliseconds(INSPECTION_MS), signal)
    if (signal.aborted) return
    await failIfOneEnded(request)
  }
}

/** A helper is only to blame if it has failed, and the system has not served without it. */
const failIfOneEnded = async (request: ReadyRequest): Promise<void> => {
  const { nodes, helpers = [], isStart, systemName } = request
  const states = await Promise.all(
    [...(isStart ? helpers : []), ...nodes].map(async (node) => {
      const { Running, ExitCode } = (await inspectNode(node)).State
      return { node, ExitCode, hasFailed: !Running && (ExitCode !== 0 || nodes.includes(node)) }
    }),
  )
  const ended = states.filter(({ hasFailed }) => hasFailed)
  if (ended.length === 0) return
  const names = ended.map(({ node, ExitCode }) => `${node.name} (exit code ${ExitCode})`)
  const reason = `${names.join(', ')} ended`
  const log = await quoteLogs(ended.map(({ node }) => node))
  throw new NotReady(`${systemName} is not ready: ${reason}`, reason, log)
}

/** Quotes the nodes that the reason names, or else those that were asked last, or else all. */
const explainFailure = async (
  { nodes, helpers = [], systemName, deadlineMs }: ReadyRequest,
  { reason, asked }: Failure,
): Promise<NotReady> => {
  const all = [...nodes, ...helpers]
  const words = reason.split(/[^\w.-]+/).map((word) => word.replace(/\.+$/, ''))
  const named = all.filter(({ name }) => words.includes(name))
  const addressed = all.filter(({ addresses }) => words.includes(addresses.ipv4))
  const guessed = addressed.length > 0 ? addressed : all.filter(({ name }) => asked?.has(name))
  const suspects = [named, guessed].find(({ length }) => length > 0) ?? all
  const names = guessed.map(({ name }) => name).join(', ')
  const hint = suspects === guessed ? ` (last asked: ${names})` : ''
  const summary = `${systemName} is not ready after ${deadlineMs / 1000} s: ${reason}${hint}`
  return new NotReady(summary, reason, await quoteLogs(suspects))
}

interface Failure {
  readonly reason: string
  /** The nodes that the check had asked last. */
  readonly asked: ReadonlySet<string> | undefined
}

const NO_ANSWER = 'it did not answer'

/**
 * Returns why the system does not serve, or undefined when it does; at the latest when the signal aborts.
 * @throws UsageError, BrokenClient when it never will
 */
const askOnce = (ask: ReadyRequest['ask'], signal: AbortSignal): Promise<string | undefined> =>
  new Promise((resolve, reject) => {
    const interrupt = () => resolve(NO_ANSWER)
    signal.addEventListener('abort', interrupt)
    ask(signal)
      .then(
        () => resolve(undefined),
        (error: unknown) =>
          error instanceof UsageError || error instanceof BrokenClient
            ? reject(error)
            : resolve(describeError(error)),
      )
      .finally(() => signal.removeEventListener('abort', interrupt))
  })

/** `fetch` hides the address and the error of the socket in the cause. */
const describeError = (error: unknown): string => {
  const message = messageOf(error)
  const cause = error instanceof Error && error.cause instanceof Error ? messageOf(error.cause) : ''
  return message.includes(cause) ? message : `${message}: ${cause}`
}

/** The lines that the nodes at fault share, and the fewest that each of them gets. */
const QUOTED = { inAll: 20, each: 3 }
/** An error is looked for in so many lines, because a long stack trace may follow it. */
const SEARCHED = 200

/** The last lines of each node, each after its name. If its log has an error before them, that comes first. */
export const quoteLogs = async (nodes: readonly DockerNode[]): Promise<readonly string[]> => {
  const count = Math.max(QUOTED.each, Math.floor(QUOTED.inAll / nodes.length))
  const quotes = await Promise.all(
    nodes.map(async (node) => {
      const lines = await lastLines(node, SEARCHED)
      if (lines.length === 0) return [`${node.name} printed nothing`]
      const last = lines.slice(-count)
      const error = findLoggedError(lines, false)?.logLine
      const isHidden = error !== undefined && !last.some((line) => line.includes(error))
      return [...(isHidden ? [error, '…'] : []), ...last].map((line) => `${node.name}: ${line}`)
    }),
  )
  return quotes.flat()
}
