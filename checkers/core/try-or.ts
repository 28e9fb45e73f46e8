/** For steps that may fail without harm. */

/** Returns the result of `work`, or `fallback` if it throws. It does not catch the rejection of a promise. */
export const tryOr = <F, T>(fallback: F, work: () => T): F | T => {
  try {
    return work()
  } catch {
    return fallback
  }
}
