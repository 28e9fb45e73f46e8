/**
 * Turns operations that contradict each other into an anomaly: adds the operations that they depend on,
 * minimizes the set, and describes it.
 */
import type { Anomaly, Limits } from '../../core/checker.ts'
import { type History, type Key, NONE } from '../../core/history/history.ts'
import type { Model, Primitive } from '../../core/model.ts'
import { NEVER, readPart } from '../../shared/part.ts'
import { getKeyName, type RegisterColumns } from '../../shared/registers/registers.ts'
import { explainViolation } from './explain-violation.ts'
import type { StaleRead } from './find-stale-reads.ts'
import { minimizeViolation } from './minimize-violation.ts'
import { createProblem, createSearch, restrictProblem, type SearchProblem } from './problem.ts'
import type { Contradiction, VersionChains } from './version-chains.ts'

/** The maximum number of operations in a proof, and in a proof that is reported without minimization. */
const MAX_PROOF_OPERATIONS = 64
const MAX_UNMINIMIZED_OPERATIONS = 8
const SHORT_SEARCH_CONFIGURATIONS = 100_000
/** How many operations to scan in each direction when looking for a nearby write. */
const MAX_SCAN = 10_000

export const describeViolation = <S, O>(
  history: History,
  model: Model<S, O>,
  key: Key | undefined,
  positions: readonly number[],
  writtenElsewhere?: ReadonlySet<Primitive>,
): Anomaly => {
  const part = readPart(history, model, key, positions)
  const { type, summary } = explainViolation(history, part, model, writtenElsewhere)
  return { type, summary, ops: positions.map((at) => history.columns.index[at]!) }
}

/** Builds a minimized anomaly from a contradiction that blocks.ts or version-chains.ts found. */
export const proveContradiction = <S, O>(
  chains: VersionChains,
  { key, ops }: Contradiction,
  model: Model<S, O>,
  limits: Limits,
): Anomaly => {
  const { registers, producer, happened } = chains
  const { history, observed, end, versions } = registers
  /**
   * Returns the write that `op` observed. If `op` is indeterminate, also returns an operation that proves that it took
   * effect.
   */
  const causesOf = (op: number): readonly number[] => [
    observed[op] === NONE ? NONE : producer[observed[op]!]!,
    end[op] === NEVER ? (happened.get(op) ?? NONE) : NONE,
  ]
  const all = addCauses(ops, MAX_PROOF_OPERATIONS, causesOf)
  const positions = getPositions(registers, all)
  const name = getKeyName(registers, key)
  const incomplete = [...all].filter((op) => causesOf(op).some((cause) => cause !== NONE && !all.has(cause)))
  const writtenElsewhere = new Set(incomplete.map((op) => versions.value(observed[op]!)))
  if (writtenElsewhere.size > 0) return describeViolation(history, model, name, positions, writtenElsewhere)
  const problem = createProblem(readPart(history, model, name, positions), model)
  const search = createSearch(problem)
  if (search.run(SHORT_SEARCH_CONFIGURATIONS) !== 'violation') return describeViolation(history, model, name, positions)
  const kept = minimizeViolation(problem, search, limits).map((number) => positions[number]!)
  return describeViolation(history, model, name, kept)
}

/**
 * Builds the anomaly for a stale read. The proof holds the read, the last write of its value, an operation in between
 * that shows another value, and the writes that these operations observed. If that set is not minimal, the key's
 * history up to the read is minimized instead.
 * @param createKeyProblem creates the search problem for all operations on the key
 */
export const proveStaleRead = <S, O>(
  registers: RegisterColumns,
  staleRead: StaleRead,
  createKeyProblem: () => SearchProblem<S, O>,
  model: Model<S, O>,
  limits: Limits,
): Anomaly => {
  const { history, key, start, end, observed, versions } = registers
  const { observer, install } = staleRead
  const core = [observer, findWriteBetween(registers, staleRead), install]
  const name = getKeyName(registers, key[observer]!)
  const all = addCauses(core, MAX_UNMINIMIZED_OPERATIONS, (op, known) =>
    op === observer ? [] : [findMissingWrite(registers, op, known)],
  )
  const positions = getPositions(registers, all)
  const small = createProblem(readPart(history, model, name, positions), model)
  if (!limits.isProofUnread && !isMinimal(small, start[observer]!)) {
    const full = createKeyProblem()
    const { part } = full
    const deepest = part.returns.findIndex((number) => part.end[number] === end[observer])
    const kept = minimizeViolation(full, { deepest, configurations: part.ops.length }, limits)
    if (kept.length <= MAX_PROOF_OPERATIONS) {
      const invocations = kept.map((number) => part.start[number]!)
      return describeViolation(history, model, name, invocations)
    }
  }
  // The proof accounts for every write of the stale value. Other observed values may have writes outside the proof.
  const writtenElsewhere = new Set([...all].map((op) => observed[op]!))
  writtenElsewhere.delete(observed[observer]!)
  writtenElsewhere.delete(NONE)
  const values = new Set([...writtenElsewhere].map((version) => versions.value(version)))
  return describeViolation(history, model, name, positions, values)
}

/** Adds the causes of `ops` transitively, up to `maxOperations` in total. Ignores NONE. */
const addCauses = (
  ops: readonly number[],
  maxOperations: number,
  causesOf: (op: number, all: ReadonlySet<number>) => readonly number[],
): ReadonlySet<number> => {
  const all = new Set(ops.filter((op) => op !== NONE))
  // The loop also visits the operations that it adds.
  for (const op of all)
    for (const cause of causesOf(op, all)) if (cause !== NONE && all.size < maxOperations) all.add(cause)
  return all
}

const getPositions = ({ start }: RegisterColumns, ops: ReadonlySet<number>): number[] =>
  [...ops].map((op) => start[op]!).sort((a, b) => a - b)

/** Whether the operations violate the model with the read, but are linearizable without it. */
const isMinimal = <S, O>(small: SearchProblem<S, O>, read: number): boolean => {
  const rest = [...small.part.ops.keys()].filter((number) => small.part.start[number] !== read)
  return (
    createSearch(small).run(SHORT_SEARCH_CONFIGURATIONS) === 'violation' &&
    (rest.length === 0 ||
      createSearch(restrictProblem(small, rest)).run(SHORT_SEARCH_CONFIGURATIONS) === 'linearizable')
  )
}

/**
 * Looks for a plain write that overwrote the stale value, and falls back to `between`. A plain write is preferred
 * because it observes nothing, so the proof needs no further operations.
 */
const findWriteBetween = (registers: RegisterColumns, { observer, between, install }: StaleRead): number => {
  const { key, start, end, observed, installed } = registers
  if (between === NONE || observed[between] === NONE) return between
  const after = install === NONE ? -1 : end[install]!
  const least = Math.max(0, observer - MAX_SCAN)
  for (let op = observer - 1; op >= least && start[op]! > after; op--)
    if (key[op] === key[observer] && end[op]! < start[observer]!)
      if (observed[op] === NONE && installed[op] !== NONE && installed[op] !== observed[observer]) return op
  return between
}

/** Finds a write of the value that `op` saw. Returns NONE if `known` already has one, or if there is none nearby. */
const findMissingWrite = (registers: RegisterColumns, op: number, known: ReadonlySet<number>): number => {
  const { start, end, observed, installed, versions } = registers
  const version = observed[op]!
  if (version === NONE || version < versions.keys) return NONE
  const isKnown = [...known].some((other) => other !== op && installed[other] === version && start[other]! < end[op]!)
  return isKnown ? NONE : findInstallBefore(registers, op, version)
}

/**
 * Finds the nearest write of `version` invoked before `op` completed, or failing that a compare-and-set that installs
 * it.
 */
const findInstallBefore = (
  { size, start, end, observed, installed }: RegisterColumns,
  op: number,
  version: number,
): number => {
  let at = op + 1
  while (at < size && at < op + MAX_SCAN && end[op] !== NEVER && start[at]! < end[op]!) at++
  let found = NONE
  for (const least = Math.max(0, op - MAX_SCAN); --at >= least;) {
    if (installed[at] !== version || at === op) continue
    if (observed[at] === NONE) return at
    if (found === NONE && observed[at] !== version) found = at
  }
  return found
}
