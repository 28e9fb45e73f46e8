/**
 * For tests: small stores with one mutant for each rule. A store is correct unless `bug` names a rule; then it breaks
 * that rule. `workloads/mutants.test.ts` runs them.
 */
import { type Call, DefiniteError } from '../../../harness/index.ts'

export interface World {
  /** The time of the run, ms. */
  now(): number
  /** Lets other calls run. Without a duration, it takes as long as a step of a program on virtual time. */
  sleep(ms?: number): Promise<void>
}

export interface Caller {
  /** The same for all calls of a process. */
  readonly id: number
  /** `n1`, `n2` or `n3`. */
  readonly node: string
}

/** Answers a call. It is atomic unless it sleeps. */
export type CallHandler<C extends Call> = (call: C, caller: Caller) => unknown

export type Store<C extends Call = never> = (world: World, bug: string | undefined) => CallHandler<C>

/** A value that no workload writes. */
export const NEVER_WRITTEN_VALUE = 999_999

/** Returns a function that is true at every nth call. */
export const every = (n: number): (() => boolean) => {
  let calls = 0
  return () => ++calls % n === 0
}

/** A map that creates its values on demand. */
export const lazyMap = <V>(create: (key: unknown) => V): ((key: unknown) => V) => {
  const values = new Map<unknown, V>()
  return (key) => {
    if (!values.has(key)) values.set(key, create(key))
    return values.get(key)!
  }
}

/**
 * Lets every tenth update fail, as a busy store would. This creates the situation for rules about failed operations.
 * @param takesEffect the bug: a failed update takes effect all the same
 */
export const withFailures = <C extends Call>(
  isUpdate: (call: C) => boolean,
  takesEffect: boolean,
  serve: CallHandler<C>,
): CallHandler<C> => {
  const isTurn = every(10)
  return async (call, caller) => {
    if (!isUpdate(call) || !isTurn()) return serve(call, caller)
    if (takesEffect) await serve(call, caller)
    throw new DefiniteError('busy')
  }
}
