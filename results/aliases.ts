/**
 * Other spellings, mostly those of earlier versions. Scripts, stored runs and findings may use them. Only the code that
 * reads input knows them.
 */

export const aliases = {
  /** Each with the words that replace it. */
  commands: { campaign: ['hunt', '--all'], runs: ['show'], diff: ['show'] },
  /** Each with the text that comes before its value. */
  options: {
    bug: '--option=bug=',
    cluster: '--backend=',
    consistency: '--promise=',
    repeat: '--runs=',
  },
  /** For the files that schism loads itself. */
  entries: {
    'schism/checkers': 'schism',
    'schism/generators': 'schism',
    'schism/run': 'schism',
    'schism/workloads': 'schism',
  },
  backends: { lockstep: 'virtual-time' },
  faults: {
    'clock-skew': 'clock-jump',
    'network-partition': 'partition',
    bitflip: 'damage:bitflip',
    'copy-chunk': 'damage:copy-chunk',
    'snapshot-restore': 'damage:snapshot-restore',
    truncate: 'damage:truncate',
    grow: 'membership:grow',
    replace: 'membership:replace',
    'rival-changes': 'membership:rival-changes',
    shrink: 'membership:shrink',
    'delay-request': 'request:delay',
    'delay-answer': 'request:delay-answer',
    'hang-up': 'request:hang-up',
    'kill-at-request': 'request:kill',
    'lose-request': 'request:lose',
    'lose-answer': 'request:lose-answer',
    'crash-at-call': 'syscall:crash',
    'error-at-call': 'syscall:error',
    'hold-thread': 'syscall:hold',
    downgrade: 'version:downgrade',
    upgrade: 'version:upgrade',
  },
} as const

export const findAlias = <T>(table: Readonly<Record<string, T>>, name: unknown): T | undefined =>
  typeof name === 'string' && Object.hasOwn(table, name) ? table[name] : undefined

/**
 * Replaces the alias in the name or the short form of a fault: `clock-skew:n1` becomes `clock-jump:n1`.
 * @param faults the faults of the run, whose names win over an alias
 */
export const resolveFaultAlias = (text: string, faults: ReadonlyMap<string, unknown>): string =>
  text.replace(/^[^:]*/, (name) => (faults.has(name) ? name : (findAlias(aliases.faults, name) ?? name)))

/**
 * Replaces `settle-ms` and `grace-ms` by `settle`. A later option wins, as the user's does over a stored one. A run of
 * `broadcast` had both, and its `settle-ms` counts.
 * @param declared the options of the run, whose names win over an alias
 */
export const resolveOptionAliases = (
  given: Readonly<Record<string, string>>,
  declared: object,
): Readonly<Record<string, string>> => {
  const entries = Object.entries(given).flatMap(([name, text]): [string, string][] => {
    const isAlias = ['settle-ms', 'grace-ms'].includes(name) && 'settle' in declared && !(name in declared)
    if (!isAlias) return [[name, text]]
    return name === 'grace-ms' && 'settle-ms' in given ? [] : [['settle', `${text}ms`]]
  })
  return Object.fromEntries(entries)
}

/** Updates the backend of settings, whose field was once called `cluster`. Returns any other value unchanged. */
export const resolveBackendAlias = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value
  if ('cluster' in value === 'backend' in value) return value
  const { cluster, backend = cluster, ...rest } = value as Readonly<Record<string, unknown>>
  const resolve = (name: unknown) => findAlias(aliases.backends, name) ?? name
  return { ...rest, backend: Array.isArray(backend) ? backend.map(resolve) : resolve(backend) }
}
