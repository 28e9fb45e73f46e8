/** Helpers for readiness and leader checks. */
import { type ClusterNode, fullMessageOf } from '../../harness/index.ts'

export interface TimeoutOptions {
  readonly limitMs: number
  readonly signal?: AbortSignal
}

/** Runs `work` with a timeout. On timeout it calls `stop` and throws, even if the driver ignores the signal. */
export const withTimeout = async <T>(
  { limitMs, signal }: TimeoutOptions,
  stop: () => void,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> => {
  const timeout = AbortSignal.timeout(limitMs)
  const limit = signal === undefined ? timeout : AbortSignal.any([signal, timeout])
  limit.throwIfAborted()
  let end = stop
  const late = new Promise<never>((_, reject) => {
    end = () => {
      stop()
      reject(new Error(`no answer in ${limitMs} ms`))
    }
  })
  limit.addEventListener('abort', end, { once: true })
  try {
    return await Promise.race([work(limit), late])
  } finally {
    limit.removeEventListener('abort', end)
  }
}

/** Runs `work` on a new connection with a timeout, then closes the connection. */
export const withConnection = async <C extends { close(): unknown }, T>(
  open: () => C | Promise<C>,
  limits: TimeoutOptions,
  work: (connection: C, signal: AbortSignal) => T | Promise<T>,
): Promise<T> => {
  const opened = Promise.resolve(open())
  const close = (): void => {
    opened.then(
      (connection) => connection.close(),
      () => {},
    )
  }
  try {
    return await withTimeout(limits, close, async (signal) => work(await opened, signal))
  } finally {
    close()
  }
}

/** Adds the node's name to errors. */
export const prefixErrorsWithNode = async <T>({ name }: ClusterNode, answer: Promise<T>): Promise<T> => {
  try {
    return await answer
  } catch (error) {
    throw new Error(`${name}: ${fullMessageOf(error)}`)
  }
}

/** Returns a function that queries one node on a new connection. Its errors are prefixed with the node's name. */
export const createNodeQuery =
  <C extends { close(): unknown }, L extends TimeoutOptions>(open: (node: ClusterNode, limits: L) => C | Promise<C>) =>
  <T>(node: ClusterNode, limits: L, ask: (connection: C, signal: AbortSignal) => T | Promise<T>): Promise<T> =>
    prefixErrorsWithNode(
      node,
      withConnection(() => open(node, limits), limits, ask),
    )

/** The names of the nodes that claim to be the leader. */
export const findPrimaries = async (
  nodes: readonly ClusterNode[],
  leads: (node: ClusterNode) => Promise<boolean>,
): Promise<readonly string[]> => {
  const answers = await Promise.all(nodes.map((node) => leads(node).catch(() => false)))
  return nodes.filter((_, at) => answers[at]).map(({ name }) => name)
}
