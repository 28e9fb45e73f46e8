/**
 * Checks failed compare-and-sets that do not report the value they saw, on registers whose written values are unique.
 *
 * Each such failure shows that the expected value was absent at some moment while the operation ran. Deciding whether
 * all of them can be satisfied is NP-complete, so there are three possible answers:
 * - Linearizable, if all failures fit the legal order from blocks.ts, with every operation scheduled as early as
 *   possible or with every operation scheduled as late as possible.
 * - A violation, if the expected value was certainly present for the whole duration of a failure.
 * - Otherwise the key is left to the general search.
 *
 * Example: write 1, a failed compare-and-set from 1 to 2 and a read of 1 run one after another. The register held 1
 * throughout the compare-and-set, so it should have succeeded.
 */
import { NONE } from '../../core/history/history.ts'
import { NEVER } from '../../shared/part.ts'
import { findLegalOrder, type WriteBlocks } from './blocks.ts'
import type { VersionChains } from './version-chains.ts'

/** The maximum number of compare-and-sets to follow when looking for proof that a version was already current. */
const MAX_CHAIN_STEPS = 64

/**
 * Checks the failed compare-and-sets, and records definite violations in `chains`. Returns the keys that stay
 * undecided.
 */
export const decideFailedCas = (chains: VersionChains, blocks: WriteBlocks): ReadonlySet<number> => {
  const { differs, key } = chains.registers
  const open = [...differs].filter(([op]) => chains.isOpen(key[op]!))
  if (open.length === 0) return new Set()
  const order = findLegalOrder(chains, blocks)
  const early = findConflictingKeys(chains, open, scheduleEarliest(chains, order))
  const late = findConflictingKeys(chains, open, scheduleLatest(chains, order))
  const undecided = new Set<number>()
  for (const [op, version] of open) {
    const one = key[op]!
    if (!early.has(one) || !late.has(one)) continue
    undecided.add(one)
    const wrong = findProofOfPresence(chains, op, version)
    if (wrong !== undefined) chains.contradict(one, [chains.registers.start[op]!, ...wrong])
  }
  return new Set([...undecided].filter((one) => chains.isOpen(one)))
}

/** The positions between which each version is current; NEVER for a version that is never current. */
interface Schedule {
  readonly from: Int32Array
  readonly to: Int32Array
}

/** Returns the keys on which a failed compare-and-set contradicts the schedule. */
const findConflictingKeys = (
  { registers }: VersionChains,
  open: readonly (readonly [op: number, version: number])[],
  { from, to }: Schedule,
): ReadonlySet<number> => {
  const { key, start, end } = registers
  const wrong = open.filter(([op, version]) => !(from[version]! > start[op]! || to[version]! < end[op]!))
  return new Set(wrong.map(([op]) => key[op]!))
}

const scheduleEarliest = ({ registers }: VersionChains, order: Int32Array): Schedule => {
  const { key, start, observed, installed, versions } = registers
  const { from, to } = createSchedule(versions.size)
  const now = new Int32Array(versions.keys).fill(-1)
  const current = Int32Array.from(now, (_, one) => one)
  from.fill(-1, 0, versions.keys)
  for (const op of order) {
    const one = key[op]!
    now[one] = Math.max(now[one]!, start[op]!)
    const version = installed[op]!
    if (version === NONE || version === observed[op]) continue
    to[current[one]!] = now[one]!
    from[version] = now[one]!
    current[one] = version
  }
  return { from, to }
}

const scheduleLatest = ({ registers }: VersionChains, order: Int32Array): Schedule => {
  const { key, end, observed, installed, versions } = registers
  const { from, to } = createSchedule(versions.size)
  const now = new Int32Array(versions.keys).fill(NEVER)
  const until = now.slice()
  for (let at = order.length - 1; at >= 0; at--) {
    const op = order[at]!
    const one = key[op]!
    now[one] = Math.min(now[one]!, end[op]!)
    const version = installed[op]!
    if (version === NONE || version === observed[op]) continue
    to[version] = until[one]!
    from[version] = now[one]!
    until[one] = now[one]!
  }
  from.fill(-1, 0, versions.keys)
  to.set(until)
  return { from, to }
}

const createSchedule = (size: number): Schedule => ({
  from: new Int32Array(size).fill(NEVER),
  to: new Int32Array(size).fill(NEVER),
})

/** Returns the positions of events that prove that `version` was current throughout `op`, if it finds any. */
const findProofOfPresence = (chains: VersionChains, op: number, version: number): number[] | undefined => {
  const { start, end, installed, versions } = chains.registers
  const { consumer, firstEnd, lastStart } = chains
  const taken = consumer[version] === NONE ? NONE : start[consumer[version]!]!
  const after = Math.max(lastStart[version]!, taken)
  if (after < end[op]!) return undefined
  if (version < versions.keys) return [after]
  let installer = chains.installer(version)
  for (let reach = 0; reach < MAX_CHAIN_STEPS && installer !== NONE; reach++) {
    const here = installed[installer]!
    const before = Math.min(end[installer]!, firstEnd[here]!)
    if (before < start[op]!) return [before, after]
    installer = consumer[here]!
  }
  return undefined
}
