/** Describes a register operation in words. */
import { NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import { getKeyName, type RegisterColumns } from '../../shared/registers/registers.ts'

/** Names the process of an operation, e.g. "process 3". */
export const describeProcess = ({ process }: RegisterColumns, row: number): string => `process ${process[row]}`

/** Describes what an operation did and when, e.g. "read 7 of key x (12.410 s)". */
export const describeAction = (registers: RegisterColumns, row: number): string =>
  `${describeEffect(registers, row)}${formatKeySuffix(registers, registers.key[row]!)} (${registers.history.moment(registers.start[row]!)})`

/** Returns " of key x", or the empty string if the history has no keys. */
export const formatKeySuffix = (registers: RegisterColumns, key: number): string => {
  const name = getKeyName(registers, key)
  return name === undefined ? '' : ` of key ${name}`
}

const describeEffect = (registers: RegisterColumns, row: number): string => {
  const { observed, installed, versions, history, start, differs } = registers
  const value = (version: number): string => show(versions.value(version))
  const seen = observed[row]!
  const written = installed[row]!
  const expected = differs.get(row)
  if (expected !== undefined) return `failed to compare-and-set from ${value(expected)}`
  if (seen === NONE) return `wrote ${value(written)}`
  if (written !== NONE) return `did compare-and-set ${value(seen)} to ${value(written)}`
  return history.fs[history.columns.f[start[row]!]!] === 'cas'
    ? `failed to compare-and-set and saw ${value(seen)}`
    : `read ${value(seen)}`
}
