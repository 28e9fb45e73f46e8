/** Derives call types from an object's methods. */
import type { ModelCall } from '../../judge/own-model.ts'

/** The `value` of a call: undefined for no arguments, the argument itself for one, and a list for several. */
type ValueOf<Args extends readonly unknown[]> = Args extends readonly []
  ? undefined
  : Args extends readonly [infer Only]
    ? Only
    : Args extends readonly [(infer Optional)?]
      ? Optional | undefined
      : Args extends readonly [unknown, unknown, ...unknown[]]
        ? Args
        : Args | Args[0]

/**
 * The calls of an object's methods, as a union discriminated by `f`: `Model<number, CallOf<Wallet>>`. `Names` limits it
 * to some methods.
 */
export type CallOf<T, Names extends keyof T = keyof T> = {
  [F in Names & string]: T[F] extends (...args: infer Args) => infer Result
    ? ModelCall<F, ValueOf<Args>, Awaited<Result>>
    : never
}[Names & string]
