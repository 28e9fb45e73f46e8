/**
 * The states in which a power failure can leave one disk. With n unsynced changes there are up to 2^n, so only the
 * simplest are tried. Most bugs need no more than one change that overtakes another (Pillai et al., "All File Systems
 * Are Not Created Equal", 2014). For example, a store writes a record and then a header, and syncs once. Its states are
 * `none`, `all`, `1` and `2`, and in the last one the header points to nothing.
 */
import { z } from 'zod'
import {
  type CrashState,
  type DiskChange,
  maskIds,
  type SettledChange,
  type Topology,
  type UnsyncedChange,
} from '../../harness/index.ts'

const RANGE = String.raw`[1-9]\d{0,5}(-[1-9]\d{0,5})?`

/** The schema of a `CrashState`. */
export const crashState = z.record(
  z.string(),
  z.string().regex(new RegExp(`^(all|none|(${RANGE}, ?)*${RANGE}( torn)?)$`), {
    error: 'expected "all", "none", or positions such as "1-2, 4 torn"',
  }),
)

/** Refuses a plan that names a node which the cluster lacks. A misspelled node would lose all its changes. */
export const rejectUnknownNodes = (
  { keeps = {}, caller }: { readonly keeps?: CrashState; readonly caller?: string },
  { members }: Topology,
): string | undefined => {
  const nodes = members.map(({ name }) => name)
  const stranger = [...Object.keys(keeps), caller].find((name) => name && !nodes.includes(name))
  return stranger && `unknown node ${JSON.stringify(stranger)}; nodes: ${nodes.join(', ')}`
}

/** How many of the newest changes are lost, kept or torn one by one. */
const MAX_SINGLES = 8
/** Up to this many changes, every set is tried. */
const MAX_FOR_ALL_SETS = 4
/** How many changes a sentence names. */
const MAX_NAMED = 6

export interface DiskState {
  /** Is the same for similar states, even if other changes came before. */
  readonly name: string
  /** Its group of states, such as `one change lost`. */
  readonly kind: string
  /** The surviving changes, as in a `CrashState`. */
  readonly keeps: string
}

interface Choice {
  readonly name: string
  /** Default: its name. */
  readonly kind?: string
  readonly kept: readonly UnsyncedChange[]
  readonly torn?: UnsyncedChange
}

/** The changes that can survive if these are lost. */
const listSurvivors = (changes: readonly UnsyncedChange[], lost: readonly UnsyncedChange[]) => {
  const gone = new Set(lost.map(({ position }) => position))
  for (const { position, needs } of changes) if (needs.some((needed) => gone.has(needed))) gone.add(position)
  return changes.filter(({ position }) => !gone.has(position))
}

/** The likeliest to find a bug come first. */
const listChoices = (changes: readonly UnsyncedChange[]): readonly Choice[] => {
  const newest = changes.slice(-MAX_SINGLES).toReversed()
  const files = Map.groupBy(changes.toReversed(), ({ file }) => maskIds(file))
  const before = (change: UnsyncedChange) => changes.slice(0, changes.indexOf(change))
  const singles = newest.flatMap((change, age) => {
    const name = `change ${age + 1} from the end`
    return [
      { name: `only ${name} kept`, kind: 'only one change kept', kept: [change] },
      { name: `${name} lost`, kind: 'one change lost', kept: listSurvivors(changes, [change]) },
      ...(change.canTear ? [{ name: `${name} torn`, kind: 'one write torn', kept: before(change), torn: change }] : []),
      { name: `lost from ${name}`, kind: 'last changes lost', kept: before(change) },
    ]
  })
  const setCount = changes.length <= MAX_FOR_ALL_SETS ? 2 ** changes.length : 0
  return [
    { name: 'all lost', kept: [] },
    { name: 'all kept', kept: changes },
    ...[...files]
      .flatMap(([file, own]) => [
        { name: `${file} lost`, kind: 'one file’s changes lost', kept: listSurvivors(changes, own) },
        { name: `only ${file} kept`, kind: 'only one file’s changes kept', kept: own },
      ])
      .slice(0, MAX_SINGLES),
    ...singles,
    ...Array.from({ length: setCount }, (_, bits) => ({
      name: `set ${bits} kept`,
      kind: 'some changes kept',
      kept: changes.filter((_, index) => (bits >> index) & 1),
    })),
  ]
}

/** Writes the positions of a choice, and of the changes that it needs. */
const formatChoice = (changes: readonly UnsyncedChange[], { kept, torn }: Choice): string => {
  const positions = new Set([...kept.map(({ position }) => position), ...(torn?.needs ?? [])])
  for (const { position, needs } of changes.toReversed())
    if (positions.has(position)) for (const needed of needs) positions.add(needed)
  if (torn === undefined && positions.size === changes.length) return 'all'
  if (torn === undefined && positions.size === 0) return 'none'
  // A recording leaves out the oldest of many changes. They survive.
  const older = changes[0]!.position - 1
  const spans: [first: number, last: number][] = older > 0 ? [[1, older]] : []
  for (const position of [...positions].filter((one) => one > older).toSorted((a, b) => a - b))
    if (spans.at(-1)?.[1] === position - 1) spans.at(-1)![1] = position
    else spans.push([position, position])
  const ranges = spans.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`))
  return [...ranges, ...(torn ? [`${torn.position} torn`] : [])].join(', ')
}

/**
 * Lists distinct states, the likeliest to find a bug first.
 * @param mayLoseAcknowledged if false, a state keeps every change that the node may have acknowledged
 */
export const listDiskStates = (
  changes: readonly UnsyncedChange[],
  mayLoseAcknowledged: boolean,
): readonly DiskState[] => {
  const key = JSON.stringify([changes, mayLoseAcknowledged])
  if (knownStates.size > MAX_KNOWN) knownStates.clear()
  return knownStates.getOrInsertComputed(key, () => computeDiskStates(changes, mayLoseAcknowledged))
}

/** The recoveries from most crash states sync the same changes, and each one is searched for new places. */
const knownStates = new Map<string, readonly DiskState[]>()
const MAX_KNOWN = 200

const computeDiskStates = (changes: readonly UnsyncedChange[], mayLoseAcknowledged: boolean): readonly DiskState[] => {
  const safe = mayLoseAcknowledged ? [] : changes.filter(({ precedesSend }) => precedesSend)
  const states = new Map<string, DiskState>()
  for (const choice of listChoices(changes)) {
    if (safe.some(({ position }) => position >= (choice.torn?.position ?? Infinity))) continue
    let keeps = formatChoice(changes, { ...choice, kept: [...safe, ...choice.kept] })
    const older = (changes[0]?.position ?? 1) - 1
    if (keeps === 'none' && older > 0 && !mayLoseAcknowledged) keeps = `1-${older}`
    if (!states.has(keeps)) states.set(keeps, { name: choice.name, kind: choice.kind ?? choice.name, keeps })
  }
  return [...states.values()]
}

const describeChange = ({ action, file, detail }: DiskChange): string =>
  ({
    write: `page ${detail} of ${/^\d+$/.test(file) ? `the file ${file}` : file}`,
    resize: `the new size of ${file} (${detail} bytes)`,
    create: `the creation of ${file}`,
    remove: `the removal of ${file}`,
    rename: `the renaming of ${file} to ${detail}`,
  })[action]

/** Says what a power failure has done, as in `n1 lost page 1 of log (#1), and kept page 0 of log (#2)`. */
export const describeLoss = (node: string, changes: readonly SettledChange[] = []): string => {
  const verbs = { lost: 'lost', torn: 'tore', kept: 'kept' } as const
  const parts = Object.entries(verbs).flatMap(([fate, verb]) => {
    const all = changes.filter((change) => change.fate === fate)
    const named = all.slice(-MAX_NAMED).map((one) => `${describeChange(one)} (#${one.position})`)
    const more = all.length > MAX_NAMED || changes[0]?.position !== 1 ? ' among others' : ''
    return all.length === 0 ? [] : [`${verb} ${named.join(', ')}${more}`]
  })
  return `${node} ${parts.join(', and ') || 'had no unsynced changes'}`
}
