/** Errors with a defined meaning. `classify-error.ts` maps them to reasons and exit codes. */
import { fieldsOf, fullMessageOf } from '../../checkers/core/js-values.ts'
import type { InfrastructureCode } from '../../results/contracts/outcome.ts'

/** Thrown by a client if the operation certainly did not happen and never will. Completes it as `fail`. */
export class DefiniteError extends Error {
  override readonly name = 'DefiniteError'
}

/** Thrown by a workload that keeps a call from its client. The client stays open, with its session and its locks. */
export class NotSent extends DefiniteError {}

/**
 * Thrown by a client if the system refused the operation and returned the current value: `value` completes the
 * operation as `fail` and counts as an observation (a failed compare-and-set is also a read).
 */
export class Refused extends DefiniteError {
  constructor(readonly value: unknown) {
    super('refused')
  }
}

/**
 * A user's client may load another copy of schism. Its errors must keep their meaning, or the run would lose their
 * evidence.
 */
export const recognizeCopies = (name: string, type: new (...args: never[]) => Error): void => {
  const mark = Symbol.for(`schism.${name}`)
  Object.defineProperty(type.prototype, mark, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, error: unknown): boolean {
      // Subclasses inherit this method.
      return this === type ? mark in fieldsOf(error) : Error[Symbol.hasInstance].call(this, error)
    },
  })
}

recognizeCopies('DefiniteError', DefiniteError)
recognizeCopies('Refused', Refused)

/**
 * An infrastructure failure: the machine, the container engine or a fault did not work as the run needs. Exit code
 * 253.
 */
export class EnvironmentError extends Error {
  override readonly name = 'EnvironmentError'

  /** @param kind the category of the failure, which selects the advice that reports give */
  constructor(
    message: string,
    readonly kind: InfrastructureCode | 'unsupported' | 'abandoned' | 'undecided' = 'infrastructure',
  ) {
    super(message)
  }
}

/**
 * Thrown by a client that is itself broken, whatever the tested system does. The operation is indeterminate (`info`),
 * and the run ends, because further operations would say nothing about the system.
 */
export class BrokenClient extends EnvironmentError {
  constructor(message: string) {
    super(message, 'broken-client')
  }
}

/**
 * The system does not serve requests. At the start of a run this is an infrastructure failure; at the end it is an
 * observation.
 */
export class NotReady extends EnvironmentError {
  /**
   * @param reason the system's own error message
   * @param log the last log lines of the failing nodes, each prefixed with its node's name; appended to the message
   */
  constructor(
    readonly summary: string,
    readonly reason = summary,
    readonly log: readonly string[] = [],
  ) {
    super([summary, ...log].join('\n  '), 'not-ready')
  }
}

/** A fault could not be injected, or there is no evidence that it took effect. */
export class FaultWithoutEffect extends EnvironmentError {
  constructor(message: string) {
    super(message, 'fault-failed')
  }
}

/** The reason with which Ctrl-C aborts a command's signal. */
export class Interrupted extends Error {
  override readonly message = 'interrupted'
}

/**
 * Unusable input from the user: one line that names the place, what was found and what was expected. Exit code 254.
 */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/** The message of any thrown value, on one line. */
export const messageOf = (error: unknown): string => fullMessageOf(error).replaceAll(/\s*\n\s*/g, '; ')

/**
 * Returns an error's message, including its code (such as `ECONNREFUSED`). The code shows whether the operation may
 * have happened.
 */
export const codedMessageOf = (error: unknown): string => {
  const message = messageOf(error)
  const { code } = fieldsOf(error)
  const isCode = typeof code === 'string' || typeof code === 'number'
  return isCode && !message.includes(String(code)) ? `${code}: ${message}` : message
}

/** Runs `work` and returns its error message, if any. */
export const collectErrorMessages = (work: () => void): readonly string[] => {
  try {
    work()
    return []
  } catch (error) {
    return [messageOf(error)]
  }
}
