/** Implements `World.assert`. It draws no random numbers and sets no timers, so it cannot change a run. */
import { UsageError } from '../../../base/errors.ts'
import type { Assertions, Invariants } from '../../../plugin/assertions.ts'

/** Receives the results of one node's assertions. */
export interface AssertionSink {
  announce(message: string): void
  evaluate(message: string): void
  reach(message: string): void
  fail(message: string, details: unknown): void
}

const ignore = (): void => {}
const unchecked: Invariants = { unique: ignore, raise: ignore, atLeast: ignore, exclusive: ignore }

/**
 * schism runs TypeScript without checking its types, and `always('message', false)` would hold for ever.
 * @throws UsageError
 */
const requireMessage = (message: unknown): string => {
  if (typeof message === 'string') return message
  throw new UsageError(
    `world.assert: expected a string as the message, found ${typeof message}. A condition comes before the message`,
  )
}

/** A function or a promise would always count as true. @throws UsageError */
const holds = (condition: unknown): boolean => {
  if (typeof condition !== 'function' && !(condition instanceof Promise)) return Boolean(condition)
  const found = typeof condition === 'function' ? 'a function' : 'a promise'
  throw new UsageError(`world.assert: expected a boolean as the condition, found ${found}`)
}

/** @param invariants absent outside the simulation */
export const createAssertions = (
  sink: AssertionSink,
  { cluster, node }: Pick<Assertions, 'cluster' | 'node'> = { cluster: unchecked, node: unchecked },
): Assertions => ({
  always: (condition, message, details) => {
    sink.evaluate(requireMessage(message))
    if (!holds(condition)) sink.fail(message, details)
  },
  alwaysOrUnreachable: (condition, message, details) => {
    requireMessage(message)
    if (!holds(condition)) sink.fail(message, details)
  },
  sometimes: (condition, message) =>
    holds(condition) ? sink.reach(requireMessage(message)) : sink.announce(requireMessage(message)),
  reachable: (message) => sink.reach(requireMessage(message)),
  unreachable: (message, details) => sink.fail(requireMessage(message), details),
  announce: (...messages) => {
    for (const message of messages) sink.announce(requireMessage(message))
  },
  cluster,
  node,
})

/** The assertions of a run that has turned them off. */
export const ignoredAssertions: Assertions = createAssertions({
  announce: ignore,
  evaluate: ignore,
  reach: ignore,
  fail: ignore,
})

/** Like `JSON.stringify`, which would turn every map and set into `{}`, and throw for a bigint. */
export const toJson = (value: unknown): string =>
  JSON.stringify(value ?? null, (_, one: unknown) => {
    if (typeof one === 'bigint') return String(one)
    if (one instanceof Map) return Object.fromEntries([...one].map(([key, inner]) => [toJson(key), inner]))
    return one instanceof Set ? [...one].map(toJson).sort() : one
  })

/** Formats the details of a failure as JSON. Never throws, because an assertion must not crash its program. */
export const formatDetails = (details: unknown): string | undefined => {
  try {
    const text = toJson(details)
    return text === 'null' || text === '{}' ? undefined : text
  } catch {
    return '"not JSON"'
  }
}
