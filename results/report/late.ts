/**
 * An operation is *answered* if it ends with ok, or with a refusal that has no error, however long that takes. Its
 * answer may still be *late*. The console counts late answers, and the chart of availability dips while clients wait.
 */

const LATE = { factor: 10, leastNs: 1e8 }

/** After how many ns an answer is late. @param medianNs of the ok operations of its kind; 0 if there are none */
export const findLateLimit = (medianNs: number): number => Math.max(LATE.leastNs, LATE.factor * medianNs)

export const LATE_MEANS = `over ${LATE.factor} times the median of its kind, and over ${LATE.leastNs / 1e6} ms`
