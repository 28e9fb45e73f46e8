/** Implements `World.assert`. It draws no random numbers and sets no timers, so it cannot change a run. */
import type { Assertions, Invariants } from '../plugin/assertions.ts'

/** Receives the results of one node's assertions. */
export interface AssertionSink {
  announce(message: string): void
  evaluate(message: string): void
  reach(message: string): void
  fail(message: string, details: unknown): void
}

const ignore = (): void => {}
const unchecked: Invariants = { unique: ignore, raise: ignore, atLeast: ignore, exclusive: ignore }

/** @param invariants absent outside the simulation */
export const createAssertions = (
  sink: AssertionSink,
  { cluster, node }: Pick<Assertions, 'cluster' | 'node'> = { cluster: unchecked, node: unchecked },
): Assertions => ({
  always: (condition, message, details) => {
    sink.evaluate(message)
    if (!condition) sink.fail(message, details)
  },
  alwaysOrUnreachable: (condition, message, details) => {
    if (!condition) sink.fail(message, details)
  },
  sometimes: (condition, message) => (condition ? sink.reach(message) : sink.announce(message)),
  reachable: (message) => sink.reach(message),
  unreachable: (message, details) => sink.fail(message, details),
  announce: (...messages) => {
    for (const message of messages) sink.announce(message)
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

/** Formats the details of a failure as JSON. Never throws, because an assertion must not crash its program. */
export const formatDetails = (details: unknown): string | undefined => {
  try {
    const text = JSON.stringify(details)
    return text === 'null' || text === '{}' ? undefined : text
  } catch {
    return '"not JSON"'
  }
}
