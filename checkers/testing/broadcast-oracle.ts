/**
 * A brute-force test oracle for the broadcast checker, written straight from the definitions (Hadzilacos and Toueg
 * 1994).
 */
import type { History, Operation } from '../core/history/history.ts'
import type { BroadcastPromise } from '../data-types/broadcast/index.ts'

const begin = ({ invoke }: Operation): number => invoke.index
const end = ({ completion }: Operation): number => completion!.index
const getMessage = ({ invoke }: Operation): number => invoke.value as number

/**
 * Returns the types of all violations. Assumes no keys or times, numeric messages, and that every operation completes.
 */
export const findBroadcastViolations = (history: History, promise: BroadcastPromise): ReadonlySet<string> => {
  const all = [...history.operations()]
  const sent = all.filter(({ invoke, outcome }) => invoke.f === 'broadcast' && outcome !== 'fail')
  const reads = all.filter(({ invoke, outcome }) => invoke.f === 'read' && outcome === 'ok')
  const delivered = (read: Operation): readonly number[] => read.completion!.value as number[]
  const isSent = (message: number, read: Operation): boolean =>
    sent.some((one) => getMessage(one) === message && begin(one) < end(read))
  const log = (read: Operation): readonly number[] => [
    ...new Set(delivered(read).filter((message) => isSent(message, read))),
  ]
  /** Whether a read contains the message `later` while `earlier` is missing or comes after it. */
  const isOutOfOrder = (read: Operation, earlier: number, later: number): boolean => {
    const [first, second] = [log(read).indexOf(earlier), log(read).indexOf(later)]
    return second >= 0 && (first < 0 || first > second)
  }
  const after = (one: Operation): readonly number[] =>
    one.outcome === 'ok' ? (one.completion!.value as { after: readonly number[] }).after : []
  const found = new Set<string>()
  const reportIf = (type: string, isFound: boolean): void => void (isFound && found.add(type))

  reportIf(
    'duplicated',
    reads.some((read) =>
      delivered(read).some((message, index, list) => isSent(message, read) && list.indexOf(message) !== index),
    ),
  )
  reportIf(
    'phantom',
    reads.some((read) => delivered(read).some((message) => !isSent(message, read))),
  )
  const pairs = sent.flatMap((later) => sent.map((earlier) => [earlier, later] as const))
  const violatesOrder = (isBefore: (earlier: Operation, later: Operation) => boolean): boolean =>
    pairs
      .filter(([earlier, later]) => isBefore(earlier, later))
      .some(([earlier, later]) => reads.some((read) => isOutOfOrder(read, getMessage(earlier), getMessage(later))))
  if (promise === 'fifo' || promise === 'causal')
    reportIf(
      'fifo-order',
      violatesOrder(
        (earlier, later) =>
          earlier.invoke.node === later.invoke.node && earlier.outcome === 'ok' && end(earlier) < begin(later),
      ),
    )
  if (promise === 'causal')
    reportIf(
      'causal-order',
      violatesOrder((earlier, later) => earlier !== later && after(later).includes(getMessage(earlier))),
    )
  const inOrder = (read: Operation, a: Operation, b: Operation): boolean =>
    log(read).includes(getMessage(a)) &&
    !isOutOfOrder(read, getMessage(a), getMessage(b)) &&
    log(read).includes(getMessage(b))
  if (promise === 'total')
    reportIf(
      'total-order',
      reads.some((one) =>
        reads.some((other) => pairs.some(([a, b]) => a !== b && inOrder(one, a, b) && inOrder(other, b, a))),
      ),
    )
  if (promise !== 'best-effort') for (const type of findAgreementViolations(all, sent, reads)) found.add(type)
  return found
}

/**
 * Finds lost messages and disagreements in the final reads of each node. A read is final only if it began after all
 * broadcasts were invoked and all successful ones had completed.
 */
const findAgreementViolations = (
  all: readonly Operation[],
  sent: readonly Operation[],
  reads: readonly Operation[],
): readonly string[] => {
  const broadcasts = all.filter(({ invoke }) => invoke.f === 'broadcast')
  const rest = Math.max(-1, ...broadcasts.map((one) => (one.outcome === 'ok' ? end(one) : begin(one))))
  const final = reads.filter((read) => begin(read) > rest)
  const nodes = [...new Set(final.map(({ invoke }) => invoke.node))]
  const listFinalReads = (node: string | undefined): readonly Operation[] => {
    const own = final.filter(({ invoke }) => invoke.node === node)
    return own.filter((read) => !own.some((other) => begin(other) > end(read)))
  }
  const shows = (read: Operation, message: number): boolean => (read.completion!.value as number[]).includes(message)
  return sent.flatMap((one): string[] => {
    const message = getMessage(one)
    const has = (node: string | undefined): boolean => listFinalReads(node).some((read) => shows(read, message))
    const lacking = nodes.filter((node) => !has(node))
    if (lacking.length === 0) return []
    if (lacking.length === nodes.length) return one.outcome === 'ok' ? ['lost'] : []
    const evidence = final.filter((read) => has(read.invoke.node) && shows(read, message))
    const isDue = lacking.some((node) =>
      evidence.some((read) => listFinalReads(node).some((last) => begin(last) > end(read))),
    )
    return isDue || one.outcome === 'ok' ? ['disagreement'] : []
  })
}
