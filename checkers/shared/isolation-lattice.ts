/**
 * The lattice of isolation levels: which level implies which, which anomalies each one forbids, which anomalies are
 * special cases of others. Based on Adya 1999, Adya, Liskov and O'Neil 2000, Berenson et al. 1995, Bailis et al. 2013,
 * Cerone, Bernardi and Gotsman 2015, Daudjee and Salem 2004 and 2006, as combined in Elle.
 */

/** Maps each isolation level to the next weaker levels, which it directly implies. Listed from weak to strong. */
const implied: Readonly<Record<string, readonly string[]>> = {
  'read-uncommitted': [],
  'read-committed': ['read-uncommitted'],
  'monotonic-view': ['read-committed'],
  'monotonic-snapshot-read': ['read-committed'],
  'cursor-stability': ['read-committed'],
  'monotonic-atomic-view': ['read-committed'],
  'read-atomic': ['monotonic-atomic-view'],
  'causal-cerone': ['read-atomic'],
  prefix: ['causal-cerone'],
  'update-atomic': ['read-atomic'],
  'consistent-view': ['cursor-stability', 'monotonic-view'],
  // This level forbids cycles with at most one anti-dependency (Cerone, Gotsman and Yang 2017).
  'parallel-snapshot-isolation': ['causal-cerone', 'consistent-view', 'update-atomic'],
  'forward-consistent-view': ['consistent-view'],
  'update-serializable': ['forward-consistent-view'],
  'snapshot-isolation': [
    'forward-consistent-view',
    'monotonic-atomic-view',
    'monotonic-snapshot-read',
    'parallel-snapshot-isolation',
    'prefix',
  ],
  'repeatable-read': ['cursor-stability', 'monotonic-atomic-view'],
  serializable: ['repeatable-read', 'snapshot-isolation', 'update-serializable'],
  'strong-session-read-uncommitted': ['read-uncommitted'],
  'strong-session-read-committed': ['read-committed', 'strong-session-read-uncommitted'],
  'strong-session-monotonic-atomic-view': ['monotonic-atomic-view', 'strong-session-read-committed'],
  'strong-session-read-atomic': ['read-atomic', 'strong-session-monotonic-atomic-view'],
  // A transaction sees the earlier transactions of its process (Bouajjani et al. 2017, Biswas and Enea 2019).
  causal: ['causal-cerone', 'strong-session-read-atomic'],
  'strong-session-snapshot-isolation': ['snapshot-isolation', 'causal'],
  'strong-session-serializable': ['serializable', 'strong-session-snapshot-isolation'],
  'strong-read-uncommitted': ['strong-session-read-uncommitted'],
  'strong-read-committed': ['strong-session-read-committed', 'strong-read-uncommitted'],
  'strong-snapshot-isolation': ['strong-session-snapshot-isolation', 'strong-read-committed'],
  'strict-serializable': ['serializable', 'strong-session-serializable', 'strong-snapshot-isolation'],
}

/** Other names of levels. */
const synonyms: Readonly<Record<string, string>> = {
  'PL-1': 'read-uncommitted',
  'PL-2': 'read-committed',
  'PL-CS': 'cursor-stability',
  'PL-2L': 'monotonic-view',
  'PL-MSR': 'monotonic-snapshot-read',
  'PL-2+': 'consistent-view',
  'PL-FCV': 'forward-consistent-view',
  'PL-2.99': 'repeatable-read',
  'PL-SI': 'snapshot-isolation',
  'PL-3': 'serializable',
  'PL-3U': 'update-serializable',
  'PL-SS': 'strict-serializable',
  'conflict-serializable': 'serializable',
  'strong-serializable': 'strict-serializable',
  ROLA: 'update-atomic',
}

/**
 * The anomalies that each level forbids, in addition to those that weaker levels forbid.
 *
 * Anomalies such as `fractured-read` also violate Adya's levels. They show that under every version order, some reader
 * missed a write of a transaction that it had seen. That is a cycle of one anti-dependency and read dependencies:
 * G-single-item, or G-monotonic if the reader saw the transaction first.
 */
const forbidden: Readonly<Record<string, readonly string[]>> = {
  'read-uncommitted': ['G0', 'duplicate-elements', 'cyclic-versions'],
  'read-committed': ['G1', 'predicate-read-miss'],
  'monotonic-view': ['G-monotonic', 'observed-transaction-vanishes'],
  'monotonic-snapshot-read': ['G-MSR'],
  'cursor-stability': ['G-cursor', 'lost-update'],
  'monotonic-atomic-view': ['observed-transaction-vanishes'],
  'read-atomic': ['internal', 'G1a', 'future-read', 'fractured-read'],
  'strong-session-monotonic-atomic-view': ['observed-transaction-vanishes-process'],
  'strong-session-read-atomic': ['fractured-read-process'],
  'causal-cerone': ['causality-violation'],
  causal: ['causality-violation-process'],
  prefix: ['long-fork', 'long-fork-predicate'],
  'update-atomic': ['lost-update'],
  'consistent-view': ['G-single', 'fractured-read', 'causality-violation'],
  'forward-consistent-view': ['G-SIb'],
  'update-serializable': ['G-update'],
  'snapshot-isolation': ['G-SI', 'G-nonadjacent'],
  'repeatable-read': ['G2-item', 'lost-update', 'fractured-read', 'causality-violation', 'long-fork'],
  serializable: ['G2'],
  'strong-session-read-uncommitted': ['G0-process'],
  'strong-session-read-committed': ['G1c-process'],
  'strong-session-snapshot-isolation': ['G-nonadjacent-process'],
  'strong-session-serializable': ['G2-process'],
  'strong-read-uncommitted': ['G0-realtime'],
  'strong-read-committed': ['G1c-realtime'],
  'strong-snapshot-isolation': ['G-nonadjacent-realtime'],
  'strict-serializable': ['G2-realtime'],
}

/**
 * Maps each cycle anomaly to its generalizations: every G0 cycle is also a G1c cycle. The same holds for the `-process`
 * and `-realtime` variants.
 */
const cycleGeneralizations: Readonly<Record<string, readonly string[]>> = {
  G0: ['G1c'],
  G1c: ['G1'],
  'G-single-item': ['G-single', 'G-nonadjacent-item'],
  'G-single': ['G-nonadjacent', 'G-SIb'],
  'G-nonadjacent-item': ['G-nonadjacent', 'G2-item'],
  'G-nonadjacent': ['G2'],
  'G2-item': ['G2'],
}

/** Maps each remaining anomaly to its generalizations. These anomalies have no `-process` or `-realtime` variants. */
const otherGeneralizations: Readonly<Record<string, readonly string[]>> = {
  G1a: ['G1'],
  G1b: ['G1'],
  'garbage-read': ['G1a'],
  'incompatible-order': ['G1a'],
  'dirty-update': ['G1a'],
  'future-read': ['G1c'],
  'G-SIa': ['G-SI'],
  'G-SIb': ['G-SI'],
  'lost-update': ['write-skew', 'G2-item'],
  'write-skew': ['G2'],
}

const generalizations: Readonly<Record<string, readonly string[]>> = (() => {
  const all: Record<string, string[]> = {}
  const add = (one: string, other: string): void => {
    all[one] = [...(all[one] ?? []), other]
  }
  for (const [one, others] of Object.entries(otherGeneralizations)) for (const other of others) add(one, other)
  for (const [one, others] of Object.entries(cycleGeneralizations)) {
    for (const suffix of ['', '-process', '-realtime'])
      for (const other of others)
        if (suffix === '' || cycleGeneralizations[other] !== undefined) add(one + suffix, other + suffix)
    add(one, `${one}-process`)
    add(`${one}-process`, `${one}-realtime`)
  }
  add('G2', 'G2-process')
  add('G2-process', 'G2-realtime')
  add('G2-item-process', 'G2-process')
  add('G2-item-realtime', 'G2-realtime')
  return all
})()

/** All levels, from weak to strong. */
export const isolationLevels: readonly string[] = Object.keys(implied)

/** Resolves a level's name or synonym; undefined if it is unknown. */
export const resolveIsolationLevel = (name: string): string | undefined => {
  const level = Object.hasOwn(synonyms, name) ? synonyms[name]! : name
  return Object.hasOwn(implied, level) ? level : undefined
}

const transitiveClosure = (of: readonly string[], next: (one: string) => readonly string[]): ReadonlySet<string> => {
  const found = new Set(of)
  for (const one of found) for (const other of next(one)) found.add(other)
  return found
}

/** Returns the level together with all weaker levels that it implies. */
export const listImpliedLevels = (level: string): ReadonlySet<string> => weakerLevels.get(level)!

const weakerLevels = new Map(
  isolationLevels.map((level) => [level, transitiveClosure([level], (one) => implied[one]!)]),
)

/** Whether an anomaly of this type violates the level. */
export const isForbiddenAtLevel = (level: string, type: string): boolean => {
  if (!levelsByAnomaly.has(type)) levelsByAnomaly.set(type, findViolatedLevels([type]))
  return levelsByAnomaly.get(type)!.has(level)
}

/** Each run of a search plans its checkers again, and asks about the same few anomalies. */
const levelsByAnomaly = new Map<string, ReadonlySet<string>>()

/** The levels that anomalies of these types rule out. */
export const findViolatedLevels = (types: Iterable<string>): ReadonlySet<string> => {
  const all = transitiveClosure([...types], (one) => (Object.hasOwn(generalizations, one) ? generalizations[one]! : []))
  const breaks = (level: string): boolean => forbidden[level]?.some((one) => all.has(one)) ?? false
  const broken = isolationLevels.filter(breaks)
  return new Set(isolationLevels.filter((level) => broken.some((one) => listImpliedLevels(level).has(one))))
}

/**
 * Maps levels to their defining phenomenon (Adya 1999) if no checker searches for it. Such a level counts as satisfied
 * only if a stronger level is.
 */
export const unsearchedLevels: ReadonlyMap<string, string> = new Map([
  ['monotonic-view', 'G-monotonic'],
  ['monotonic-snapshot-read', 'G-MSR'],
  ['forward-consistent-view', 'G-SIb'],
  ['update-serializable', 'G-update'],
])

/** The levels that a history satisfies and violates. */
export interface LevelClassification {
  /** The weakest levels that do not hold. */
  readonly not: readonly string[]
  /** The other levels that do not hold, all stronger. */
  readonly alsoNot: readonly string[]
  /** The strongest levels that hold. */
  readonly strongest: readonly string[]
  /** The strongest levels that a search has neither proven nor refuted. */
  readonly undecided: readonly string[]
}

/**
 * Sorts the isolation levels into violated, satisfied and undecided.
 * @param types the anomaly types that were found
 * @param isProven whether the search for a level's anomalies was complete, so that finding none proves the level
 */
export const classifyLevels = (types: Iterable<string>, isProven: (level: string) => boolean): LevelClassification => {
  const broken = findViolatedLevels(types)
  const isStronger = (level: string, other: string): boolean => level !== other && listImpliedLevels(level).has(other)
  const isWeakest = (level: string): boolean => ![...broken].some((one) => isStronger(level, one))
  const strongestOf = (levels: readonly string[]): readonly string[] =>
    levels.filter((level) => !levels.some((one) => isStronger(one, level)))
  const possible = isolationLevels.filter((level) => !broken.has(level))
  return {
    not: isolationLevels.filter((level) => broken.has(level) && isWeakest(level)),
    alsoNot: isolationLevels.filter((level) => broken.has(level) && !isWeakest(level)),
    strongest: strongestOf(possible.filter(isProven)),
    undecided: strongestOf(possible.filter((level) => !isProven(level) && !unsearchedLevels.has(level))),
  }
}
