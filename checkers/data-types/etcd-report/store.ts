/** etcd's key-value store as one client sees it: revisions, transactions, leases and compaction. */

export interface KeyVersion {
  readonly key: string
  /** The value as a JSON string, or its hash if the value is long. */
  readonly value: string
  readonly modRevision: number
  /** How often the key was put since its creation; 0 in reports that do not record it. */
  readonly version: number
}

type Entry = KeyVersion & { readonly lease: string }

export interface EtcdStore {
  readonly revision: number
  readonly compacted: number
  /** The current version of each key, sorted by key. */
  readonly entries: readonly Entry[]
  /** The IDs of the granted leases, sorted. */
  readonly leases: readonly string[]
}

/** The initial store. `compacted` starts at -1 because etcd accepts a first compaction at revision 0. */
export const EMPTY_STORE: EtcdStore = { revision: 1, compacted: -1, entries: [], leases: [] }

export interface KeyRange {
  readonly start: string
  /** The exclusive end of the range; empty to read only the key `start`. */
  readonly end: string
  readonly limit: number
  readonly keysOnly: boolean
}

export type TxnAction =
  | { readonly kind: 'range'; readonly range: KeyRange }
  | { readonly kind: 'put'; readonly key: string; readonly value: string; readonly lease: string }
  | { readonly kind: 'delete'; readonly key: string }

export interface Transaction {
  /** A condition compares `version` if that is positive, and `modRevision` otherwise. */
  readonly conditions: readonly Omit<KeyVersion, 'value'>[]
  readonly success: readonly TxnAction[]
  readonly failure: readonly TxnAction[]
}

/** The result of one range, put or delete within a transaction. */
export interface ActionResult {
  readonly versions: readonly KeyVersion[]
  readonly count: number
  readonly deleted: number
}

const NO_RESULT: ActionResult = { versions: [], count: 0, deleted: 0 }
export const NO_VALUE = '""'
/** etcd's marker for a range without an upper bound. */
const NO_END = '\0'

export const findEntry = ({ entries }: Pick<EtcdStore, 'entries'>, key: string): Entry | undefined =>
  entries.find((entry) => entry.key === key)

export const readRange = (
  { entries }: Pick<EtcdStore, 'entries'>,
  { start, end, limit, keysOnly }: KeyRange,
): ActionResult => {
  const all = entries.filter(({ key }) => (end === '' ? key === start : key >= start && (end === NO_END || key < end)))
  const some = limit > 0 ? all.slice(0, limit) : all
  const versions = keysOnly ? some.map((one) => ({ ...one, value: NO_VALUE })) : some
  return { versions, count: all.length, deleted: 0 }
}

export const runTransaction = (before: EtcdStore, { conditions, success, failure }: Transaction) => {
  const failed = conditions.some(({ key, modRevision, version }) => {
    const entry = findEntry(before, key)
    return version > 0 ? entry?.version !== version : (entry?.modRevision ?? 0) !== modRevision
  })
  const revision = before.revision + 1
  let { entries } = before
  const results = (failed ? failure : success).map((action): ActionResult => {
    if (action.kind === 'range') return readRange({ entries }, action.range)
    const { key } = action
    const old = findEntry({ entries }, key)
    const others = entries.filter((entry) => entry !== old)
    if (action.kind === 'delete') {
      if (old !== undefined) entries = others
      return { ...NO_RESULT, deleted: old === undefined ? 0 : 1 }
    }
    const { value, lease } = action
    if (lease !== '' && !before.leases.includes(lease)) return NO_RESULT
    const put = { key, value, modRevision: revision, version: (old?.version ?? 0) + 1, lease }
    entries = [...others, put].sort(compareByKey)
    return NO_RESULT
  })
  const after = entries === before.entries ? before : { ...before, revision, entries }
  return { after, failed, results }
}

export const grantLease = (before: EtcdStore, lease: string): EtcdStore => ({
  ...before,
  leases: [...before.leases, lease].sort(),
})

export const revokeLease = (before: EtcdStore, lease: string): EtcdStore => {
  const entries = before.entries.filter((entry) => entry.lease !== lease)
  const revision = before.revision + (entries.length < before.entries.length ? 1 : 0)
  return { ...before, revision, entries, leases: before.leases.filter((one) => one !== lease) }
}

export const compareByKey = (a: { readonly key: string }, b: { readonly key: string }): number =>
  a.key < b.key ? -1 : a.key > b.key ? 1 : 0

export const isSameVersion = (seen: KeyVersion, stored: KeyVersion | undefined): boolean =>
  seen.key === stored?.key &&
  seen.value === stored.value &&
  seen.modRevision === stored.modRevision &&
  (seen.version === 0 || seen.version === stored.version)

export const isSameResult = (seen: ActionResult, stored: ActionResult): boolean =>
  seen.count === stored.count &&
  seen.deleted === stored.deleted &&
  seen.versions.length === stored.versions.length &&
  seen.versions.every((version, nth) => isSameVersion(version, stored.versions[nth]))
