/**
 * Notices that an operation of a user's test can never succeed, so that the run need not go on until its time limit.
 */

import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { findOperationMistake, type Mistake, withMistake } from '../../checkers/core/mistakes.ts'
import { seconds } from '../base/clock.ts'
import { BrokenClient } from '../base/errors.ts'

/** An application may refuse an action until another one has created its data, so a few refusals say nothing. */
const LIMIT = { calls: 60, ns: seconds(5) }

/** A correct application would hardly give only such answers to a correct call. */
const HOPELESS: readonly Mistake[] = ['needs-login', 'no-route', 'redirect', 'unpublished-address']

export class AlwaysFailingDetector {
  private readonly succeeded = new Set<string>()
  private readonly refusals = new Map<string, { readonly since: number; count: number }>()

  /** Whether other operations work, so that the final reads may still find a violation. */
  get hasSuccesses(): boolean {
    return this.succeeded.size > 0
  }

  /** Returns the error that should end the run, if this event shows one. */
  handleEvent({ type, f, time, ...event }: HistoryEvent): BrokenClient | undefined {
    if (type === 'ok') this.succeeded.add(f)
    if (type === 'invoke' || this.succeeded.has(f)) return undefined
    const mistake = findOperationMistake(event)
    if (mistake === undefined || !HOPELESS.includes(mistake)) return undefined
    const refused = this.refusals.get(f) ?? { since: time, count: 0 }
    this.refusals.set(f, refused)
    if (++refused.count < LIMIT.calls || time - refused.since < LIMIT.ns) return undefined
    const message = `"${f}" has failed ${refused.count} times and never succeeded: ${event.error ?? event.value}`
    return withMistake(new BrokenClient(message), mistake)
  }
}
