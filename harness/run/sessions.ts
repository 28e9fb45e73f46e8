/**
 * Moving sessions. A store can keep a session guarantee with no effort while the session stays on one replica, so these
 * guarantees break when it moves. A move closes the client, and opens one at the next node with the same `session`.
 *
 * The node of a call depends only on its thread and its time. So a replay sends each call to the same node, also after
 * other calls have been removed.
 */
import { isSessionGuarantee } from '../../checkers/shared/promises.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import { chooseClientNode, type RunParameters } from '../../results/contracts/run-parameters.ts'
import { type Clock, milliseconds } from '../base/clock.ts'
import type { Claim, Promised } from '../plugin/system.ts'
import type { Workload } from '../plugin/workload.ts'

type Sessions = RunParameters['sessions']

/** How long a session stays on a node: a few calls at the default rate, and much less than a fault. */
const STAY_NS = milliseconds(250)

/**
 * Whether the sessions of a run move. They do for a session guarantee, unless the user or the claim says otherwise.
 * Undefined means sticky.
 */
export const chooseSessions = (asked: Sessions, { model, sessions }: Claim<Promised>): Sessions =>
  asked ?? sessions ?? (isSessionGuarantee(model) ? 'moving' : undefined)

/** Other workloads judge no order within a session, or their clients hold something, such as a lock or a watch. */
export const canMoveSessions = ({ promises }: Pick<Workload, 'promises'>): boolean =>
  promises === undefined || Object.keys(promises).some((level) => level === 'causal' || level.includes('session'))

/**
 * Returns the function that names the current node of a thread, from now on. All sessions move together, so that the
 * placement of the clients stays. They go round the nodes in steps of 1, then of 2 and so on, to connect each pair.
 */
export const routeSessions = ({ members, placement }: RunRecord, clock: Clock): ((thread: number) => string) => {
  const serving = members.filter(({ serves }) => serves)
  const start = clock.now()
  return (thread) => {
    const moves = Math.floor((clock.now() - start) / STAY_NS)
    const home = chooseClientNode(thread, placement, serving.length)
    const step = 1 + (Math.floor(moves / serving.length) % Math.max(1, serving.length - 1))
    return serving[(home + moves * step) % serving.length]!.name
  }
}
