/**
 * A history of registers in columns: what each operation observed and what it installed, as versions. A version is a
 * value of one key. Allocating an object for each of a million operations would take longer than checking them.
 *
 * The columns hold what the model `cas-register` reads. A failed compare-and-set that returned the current value is a
 * read, and a delete is a write of null. Operations that did not happen, and reads without an answer, are left out.
 */

import { FAIL, type History, INFO, INVOKE, type Key, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { getOwnValue } from '../../core/maps.ts'
import { type RegisterSettings, UnsupportedOperationError } from '../../core/model.ts'
import { describeDeleteArgument, describeMalformedCas, requireAcknowledgements } from '../../core/results.ts'
import { NEVER } from '../part.ts'
import { VersionTable } from './versions.ts'

/** A register history in columns, with one entry per operation. Operations are numbered in invocation order. */
export class RegisterColumns {
  private keys: Int32Array | undefined
  private processes: Int32Array | undefined

  constructor(
    readonly history: History,
    readonly size: number,
    /** Position of the invocation in the history. */
    readonly start: Int32Array,
    /** Position of the completion, or NEVER if the operation is indeterminate. */
    readonly end: Int32Array,
    /** The version that the operation saw, or NONE if its result does not show it. */
    readonly observed: Int32Array,
    /** The version that the operation wrote, or NONE. */
    readonly installed: Int32Array,
    /** Maps each failed compare-and-set that did not return the current value to the version that it expected. */
    readonly differs: ReadonlyMap<number, number>,
    /** The table of versions, which are numbered (key, value) pairs. Version k is the initial value of key k. */
    readonly versions: VersionTable,
  ) {}

  /** Each operation's key, as an index into `history.keys`; `keys.length` if it has none. */
  get key(): Int32Array {
    this.keys ??= this.start.map((position) => getKeyNumber(this.history, position))
    return this.keys
  }

  get process(): Int32Array {
    this.processes ??= this.start.map((position) => this.history.columns.process[position]!)
    return this.processes
  }
}

/** The key number of the event at a position; `keys.length` if it has no key. */
export const getKeyNumber = ({ columns: { key }, keys }: History, position: number): number =>
  key[position] === NONE ? keys.length : key[position]!

/** The key's name, or undefined for operations without one. */
export const getKeyName = ({ history }: RegisterColumns, key: number): Key | undefined => history.keys[key]

/**
 * Converts a register history to columns. O(n).
 * @throws UnsupportedOperationError for an operation that registers do not support
 */
export const toRegisterColumns = (history: History, settings: RegisterSettings): RegisterColumns => {
  const { length, columns } = history
  const { type, partner, process, value } = columns
  const kinds = Uint8Array.from(history.fs, (f) => getOwnValue(kindByName, f) ?? OTHER)
  const versions = initialVersions(history, settings)
  requireAcknowledgements(history, ['write', 'delete', 'cas'])
  // Hot loop: keep the columns in local variables, and build the object only at the end.
  const start = new Int32Array(length)
  const end = new Int32Array(length)
  const observed = new Int32Array(length)
  const installed = new Int32Array(length)
  const differs = new Map<number, number>()
  let size = 0
  for (let position = 0; position < length; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    const completion = partner[position]!
    const outcome = completion === NONE ? INFO : type[completion]!
    const kind = kinds[columns.f[position]!]!
    const key = getKeyNumber(history, position)
    let saw = NONE
    let wrote = NONE
    if (kind === READ) {
      if (outcome !== OK) continue
      saw = versions.at(key, value, completion)
    } else if (kind === WRITE || kind === DELETE) {
      if (kind === DELETE) requireNoArgument(history, position)
      if (outcome === FAIL) continue
      wrote = versions.at(key, value, position)
    } else {
      if (kind !== CAS || !settings.cas) throw unsupportedOperation(history, position, settings)
      if (value.listLength(position) !== 2) throw malformedCas(history, position)
      if (outcome === FAIL) {
        if (settings.failedCas === 'drop' || history.error(completion) !== undefined) continue
        if (value.listLength(completion) > 3) throw malformedCas(history, completion)
        if (value.listLength(completion) === 3) saw = versions.element(key, value, completion, 2)
        else differs.set(size, versions.element(key, value, position, 0))
      } else {
        saw = versions.element(key, value, position, 0)
        wrote = versions.element(key, value, position, 1)
        // An indeterminate compare-and-set from a value to itself changes nothing either way.
        if (outcome === INFO && saw === wrote) continue
      }
    }
    start[size] = position
    end[size] = outcome === INFO ? NEVER : completion
    observed[size] = saw
    installed[size] = wrote
    size++
  }
  const trim = (full: Int32Array): Int32Array => full.subarray(0, size)
  return new RegisterColumns(history, size, trim(start), trim(end), trim(observed), trim(installed), differs, versions)
}

const initialVersions = (
  { keys, columns, length }: History,
  { initial, initialOf }: RegisterSettings,
): VersionTable => {
  const first = initialOf === undefined ? initial : (key: number) => initialOf(keys[key])
  return new VersionTable(keys.length + 1, first, (length >> 1) + 1, columns.value.span)
}

const OTHER = 0
const READ = 1
const WRITE = 2
const CAS = 3
const DELETE = 4
const kindByName: Readonly<Record<string, number>> = {
  read: READ,
  write: WRITE,
  cas: CAS,
  delete: DELETE,
}

const requireNoArgument = ({ columns: { index, value } }: History, position: number): void => {
  const given = value.at(position) ?? null
  if (given !== null)
    throw new UnsupportedOperationError(`operation ${index[position]}: ${describeDeleteArgument(given)}`)
}

const malformedCas = ({ columns: { index, value } }: History, position: number): UnsupportedOperationError =>
  new UnsupportedOperationError(`operation ${index[position]}: ${describeMalformedCas(value.at(position))}`)

const unsupportedOperation = (
  history: History,
  position: number,
  { cas }: RegisterSettings,
): UnsupportedOperationError =>
  new UnsupportedOperationError(
    `operation ${history.columns.index[position]}: ` +
      `f ${JSON.stringify(history.fs[history.columns.f[position]!])}: expected read, write${cas ? ', cas' : ''} or delete`,
  )
