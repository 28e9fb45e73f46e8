/** A run says nothing about the parts of a deployment, or of Linux, that it has left out. Its verdict counts them. */
import type { Checker } from '../core/checker.ts'
import { findObservations } from '../shared/fault-events.ts'

/** Adds the excuses to the verdict of a checker that every run has once. */
export const countLeftOut = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    const used = findObservations(history, 'left-out').map(({ excuse, parts }) => ({
      name: excuse,
      count: parts.length,
      detail: parts[0]!,
    }))
    return used.length === 0 ? verdict : { ...verdict, excuses: [...(verdict.excuses ?? []), ...used] }
  }, check)
