/**
 * Polls the system's own readiness check until it passes. Fails early if a node's process exits and nothing will
 * restart it. The error names the suspect nodes and quotes their logs.
 */
import { type Mistake, pickMistake, withMistake } from '../../../checkers/core/mistakes.ts'
import { findLoggedError } from '../../../checkers/shared/log-patterns.ts'
import { type Clock, milliseconds, sleep } from '../../base/clock.ts'
import { BrokenClient, messageOf, NotReady, UsageError } from '../../base/errors.ts'
import { sanitizeText } from '../../base/foreign-text.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import { type HealthCheck, passesCheck } from './lifecycle.ts'
import { type RestartableNode, Restarts } from './restarts.ts'

const POLL_MS = 50
/** With `backsOff`, the pause between checks grows to this share of the time waited so far, up to `MAX_POLL_MS`. */
const BACK_OFF_SHARE = 0.05
const MAX_POLL_MS = 1000
/** How often to check whether a node has exited. */
const INSPECTION_MS = 1000
/** The time for the readiness check after a node has used up that for its health check. */
const LAST_CHECK_MS = 10_000

export interface StartingNode extends RestartableNode {
  readonly address: string
  /** Whether it must exit with code 0 before the system is ready. */
  readonly isOneShot?: boolean | undefined
  /** The first start waits for this check. As in Docker, a node that never passes it runs all the same. */
  readonly startCheck?: HealthCheck | undefined
  exec?(argv: readonly string[]): Promise<unknown>
  readLastLines(count: number): Promise<readonly string[]>
}

export interface ReadyRequest {
  readonly clock: Clock
  readonly systemName: string
  readonly nodes: readonly StartingNode[]
  /** Auxiliary containers. Unlike nodes, they may exit when their work is done. */
  readonly helpers?: readonly StartingNode[]
  /** Whether this is the first start, so the system has never been ready. */
  readonly isStart?: boolean
  readonly askedNodes?: ContactedNodeTracker
  /**
   * Whether to check less often as time passes. In real time, checks take the processor from the servers that are
   * starting: a check that fails at one node leaves its requests to the others running, and on a busy machine these
   * pile up.
   */
  readonly backsOff?: boolean
  /** Says why a node refuses connections on a port, if its sockets show that. */
  readonly explainRefusal?: (node: string, port: number) => Promise<Explanation | undefined>
  /** Gets a line when the first start takes long. */
  readonly progress?: (line: string) => void
  readonly deadlineMs: number
  readonly signal: AbortSignal
  /** The readiness check: resolves if the system is ready, and otherwise throws the reason. */
  readonly ask: (signal: AbortSignal) => Promise<void>
}

/**
 * Records which nodes' endpoints the readiness check looks up. A check that hangs, or fails with "fetch failed", names
 * no node, so the nodes that it contacted last are the best guess.
 */
export class ContactedNodeTracker {
  /** The nodes in the latest synchronous batch of look-ups. */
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

/**
 * Waits until the system passes its readiness check.
 * @throws NotReady at the deadline or when a node exits; UsageError or BrokenClient if it can never become ready
 */
export const awaitReady = async (asked: ReadyRequest): Promise<void> => {
  const { signal, isStart } = asked
  const checksMs = asked.nodes.map(({ startCheck }) =>
    isStart && startCheck ? startCheck.withinMs + startCheck.timeoutMs + LAST_CHECK_MS : 0,
  )
  const deadlineMs = Math.max(asked.deadlineMs, ...checksMs)
  const request = { ...asked, deadlineMs }
  const over = new AbortController()
  const either = AbortSignal.any([signal, over.signal])
  const cancelDeadline = request.clock.after(milliseconds(deadlineMs), () => over.abort())
  // Watch for exits concurrently, because a check against a dead node may hang until the deadline.
  const restarts = isStart ? new Restarts(request.clock) : undefined
  const asking = pollReadiness(isStart ? withStartCheck(request) : request, either)
  const inspecting = watchForExits(request, restarts, either).then(() => asking)
  const failure = await Promise.race([asking, inspecting]).finally(() => {
    cancelDeadline()
    over.abort()
  })
  signal.throwIfAborted()
  if (failure !== undefined) {
    await throwIfNodeExited(request)
    throw await explainFailure(request, failure)
  }
  // A node that the check never contacts, such as a worker, may have exited even though the check passes.
  const nodes = request.nodes.filter(({ restartPolicy }) => restartPolicy === undefined)
  if (isStart) await throwIfNodeExited({ ...request, nodes, helpers: [] })
}

/**
 * Extends the readiness check of the first start: one-shot helpers have completed, no node is waiting for its
 * restart, and the nodes are healthy.
 */
const withStartCheck = (request: ReadyRequest): ReadyRequest => {
  const oneShots = (request.helpers ?? []).filter(({ isOneShot }) => isOneShot)
  const supervised = request.nodes.filter(({ restartPolicy }) => restartPolicy !== undefined)
  const { clock } = request
  const begun = clock.now()
  const ask: ReadyRequest['ask'] = async (signal) => {
    await request.ask(signal)
    for (const node of request.nodes) {
      const { startCheck } = node
      if (startCheck === undefined || clock.now() - begun > milliseconds(startCheck.withinMs)) continue
      if (await passesCheck(clock, startCheck, (argv) => node.exec!(argv))) continue
      // Each check starts a process.
      await sleep(clock, milliseconds(MAX_POLL_MS), signal)
      throw new Error(`${node.name} has not passed the HEALTHCHECK of its image`)
    }
    for (const node of oneShots)
      if ((await node.readExitCode()) !== 0) throw new Error(`${node.name} has not completed`)
    for (const node of supervised)
      if (![undefined, ...(node.mayFinish ? [0] : [])].includes(await node.readExitCode()))
        throw new Error(`${node.name} keeps exiting`)
  }
  return { ...request, ask }
}

/** Repeats the readiness check. Returns undefined once it passes, or the last failure when the signal aborts. */
const pollReadiness = async (request: ReadyRequest, signal: AbortSignal): Promise<Failure | undefined> => {
  const { ask, askedNodes, clock, backsOff } = request
  const begun = clock.now()
  const slowStart = request.isStart ? new SlowStart(request) : undefined
  let failure: Failure | undefined
  while (!signal.aborted) {
    const found = await checkReadiness(ask, signal)
    if (found === undefined) return undefined
    // Keep the previous failure: this check was cut short by the deadline, so its error explains nothing.
    if (signal.aborted) break
    failure = { ...found, asked: askedNodes?.last }
    if (slowStart?.isDue) await slowStart.examine(found.reason)
    failure = { ...failure, ...slowStart?.explain(found.reason) }
    const grown = backsOff ? Math.round(BACK_OFF_SHARE * (clock.now() - begun)) : 0
    const pause = Math.max(milliseconds(POLL_MS), Math.min(grown, milliseconds(MAX_POLL_MS)))
    await sleep(clock, pause, signal)
  }
  return failure ?? { reason: NO_ANSWER, asked: askedNodes?.last }
}

/** How often a slow start says what it waits for. */
const EXAMINATION_MS = 5000
/** A server that sets itself up may listen on localhost for a while, but it prints lines meanwhile. */
const QUIET_EXAMINATIONS = 3

/** Says what a start waits for, and ends it if a node has settled on localhost. */
class SlowStart {
  private examinedAt: number
  private lastState = ''
  private repeats = 0
  private known: { readonly reason: string; readonly explained: Explanation | undefined } | undefined

  constructor(private readonly request: ReadyRequest) {
    this.examinedAt = request.clock.now()
  }

  get isDue(): boolean {
    return this.request.clock.now() - this.examinedAt >= milliseconds(EXAMINATION_MS)
  }

  /** What the last examination has found out about this reason. */
  explain(reason: string): Explanation | undefined {
    return reason === this.known?.reason ? this.known.explained : undefined
  }

  /** @throws NotReady if more time cannot help */
  async examine(reason: string): Promise<void> {
    const { nodes, clock, progress, explainRefusal, systemName } = this.request
    this.examinedAt = clock.now()
    const [, address, port] = /ECONNREFUSED ([\d.]+):(\d+)/.exec(reason) ?? []
    const node = nodes.find((one) => one.address === address)
    const why = node && (await explainRefusal?.(node.name, Number(port)))
    const told = why ? `${reason}: ${why.reason}` : reason
    const state = why ? `${told} ${await node.readLastLines(3)}` : told
    this.repeats = state === this.lastState ? this.repeats + 1 : 0
    this.lastState = state
    this.known = { reason, explained: why && { ...why, reason: told } }
    if (this.repeats === 0) progress?.(`waiting: ${sanitizeText(told)}`)
    // A server may open its port for metrics long before the one for clients.
    if (node && why?.mistake === 'listens-on-localhost' && this.repeats >= QUIET_EXAMINATIONS)
      throw withMistake(new NotReady(`${systemName} is not ready: ${told}`, told, await quoteLogs([node])), why.mistake)
  }
}

const watchForExits = async (
  request: ReadyRequest,
  restarts: Restarts | undefined,
  signal: AbortSignal,
): Promise<void> => {
  for (;;) {
    await sleep(request.clock, milliseconds(INSPECTION_MS), signal)
    if (signal.aborted) return
    await throwIfNodeExited(request, restarts)
    await restarts?.restartExited([...request.nodes, ...(request.helpers ?? [])])
  }
}

/**
 * Throws if a node has exited and will not be restarted. A helper counts only during the first start. It may end with
 * code 0, and so may a node that may be a job.
 */
const throwIfNodeExited = async (request: ReadyRequest, restarts?: Restarts): Promise<void> => {
  const { nodes, helpers = [], isStart, systemName } = request
  const states = await Promise.all(
    [...(isStart ? helpers : []), ...nodes].map(async (node) => {
      const code = await node.readExitCode()
      const isFinal = code !== undefined && !restarts?.willRestart(node, code)
      const mustRun = nodes.includes(node) && !node.mayFinish
      return { node, code, hasFailed: isFinal && (code !== 0 || mustRun) }
    }),
  )
  const ended = states.filter(({ hasFailed }) => hasFailed)
  if (ended.length === 0) return
  const names = ended.map(({ node: { name }, code }) => {
    const count = restarts?.count(name)
    return `${name} (exit code ${code}${count ? `, after ${count} restarts` : ''})`
  })
  const reason = `${names.join(', ')} ended`
  const log = await quoteLogs(ended.map(({ node }) => node))
  throw withMistake(new NotReady(`${systemName} is not ready: ${reason}`, reason, log), 'service-ended')
}

/** Quotes the logs of the nodes that the reason mentions, or else of those contacted last, or else of all nodes. */
const explainFailure = async (
  { nodes, helpers = [], systemName, deadlineMs }: ReadyRequest,
  { reason, mistake, asked }: Failure,
): Promise<NotReady> => {
  const all = [...nodes, ...helpers]
  const words = reason.split(/[^\w.-]+/).map((word) => word.replace(/\.+$/, ''))
  const named = all.filter(({ name }) => words.includes(name))
  const addressed = all.filter(({ address }) => words.includes(address))
  const guessed = addressed.length > 0 ? addressed : all.filter(({ name }) => asked?.has(name))
  const suspects = [named, guessed].find(({ length }) => length > 0) ?? all
  const names = guessed.map(({ name }) => name).join(', ')
  const hint = suspects === guessed ? ` (last asked: ${names})` : ''
  const summary = `${systemName} is not ready after ${deadlineMs / 1000} s: ${reason}${hint}`
  return withMistake(new NotReady(summary, reason, await quoteLogs(suspects)), mistake)
}

/** Why a system is not ready. */
export interface Explanation {
  readonly reason: string
  readonly mistake?: Mistake
}

interface Failure extends Explanation {
  /** The nodes that the check contacted last. */
  readonly asked: ReadonlySet<string> | undefined
}

const NO_ANSWER = 'it did not answer'

/**
 * Runs the check once. Returns undefined if the system is ready, and otherwise the reason. Returns early on abort.
 * @throws UsageError or BrokenClient if the system will never be ready
 */
const checkReadiness = (ask: ReadyRequest['ask'], signal: AbortSignal): Promise<Explanation | undefined> =>
  new Promise((resolve, reject) => {
    const interrupt = () => resolve({ reason: NO_ANSWER })
    signal.addEventListener('abort', interrupt)
    ask(signal)
      .then(
        () => resolve(undefined),
        (error: unknown) =>
          error instanceof UsageError || error instanceof BrokenClient ? reject(error) : resolve(describeError(error)),
      )
      .finally(() => signal.removeEventListener('abort', interrupt))
  })

/** Formats an error with its cause, which is where `fetch` reports the address and the socket error. */
const describeError = (error: unknown): Explanation => {
  const message = messageOf(error)
  const cause = error instanceof Error && error.cause instanceof Error ? messageOf(error.cause) : ''
  return { reason: message.includes(cause) ? message : `${message}: ${cause}`, ...pickMistake(error) }
}

/** How many log lines to quote: the total for all suspect nodes, and the minimum per node. */
const QUOTED_LINES = { inAll: 20, each: 3 }
/** How many lines to search for an error. A long stack trace may follow it. */
const LINES_TO_SEARCH = 200

/** Quotes each node's last log lines, prefixed with its name. An error from earlier in the log is quoted first. */
export const quoteLogs = async (nodes: readonly StartingNode[]): Promise<readonly string[]> => {
  const count = Math.max(QUOTED_LINES.each, Math.floor(QUOTED_LINES.inAll / nodes.length))
  const quotes = await Promise.all(
    nodes.map(async (node) => {
      const lines = await node.readLastLines(LINES_TO_SEARCH)
      if (lines.length === 0) return [`${node.name} printed nothing`]
      const last = lines.slice(-count)
      const error = findLoggedError(lines, false)?.logLine
      const isHidden = error !== undefined && !last.some((line) => line.includes(error))
      return [...(isHidden ? [error, '…'] : []), ...last].map((line) => `${node.name}: ${line}`)
    }),
  )
  return quotes.flat()
}
