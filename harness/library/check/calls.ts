/** The types of the calls that an object's methods cause. */
import type { ModelCall } from '../../judge/own-model.ts'

/** No argument is undefined, one is itself, and several are a list. */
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
 * The calls of an object's methods, as a union that `f` tells apart: `Model<number, CallOf<Wallet>>`.
 * `Names` limits it to some methods.
 */
export type CallOf<T, Names extends keyof T = keyof T> = {
  [F in Names & string]: T[F] extends (...args: infer Args) => infer Result
    ? ModelCall<F, ValueOf<Args>, Awaited<Result>>
    : never
}[Names & string]
