/** Describes a register operation in words. */
import { NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import { getKeyName, type RegisterColumns } from '../../shared/registers/registers.ts'

/** "process 3". */
export const describeProcess = ({ process }: RegisterColumns, row: number): string =>
  `process ${process[row]}`

/** "read 7 of key x (12.410 s)". */
export const describeAction = (registers: RegisterColumns, row: number): string =>
  `${verb(registers, row)}${formatKeySuffix(registers, registers.key[row]!)} (${registers.history.moment(registers.start[row]!)})`

/** " of key x", or the empty string if the history has no keys. */
export const formatKeySuffix = (registers: RegisterColumns, key: number): string => {
  const name = getKeyName(registers, key)
  return name === undefined ? '' : ` of key ${name}`
}

const verb = (registers: RegisterColumns, row: number): string => {
  const { observed, installed, versions, history, start, differs } = registers
  const value = (version: number): string => show(versions.value(version))
  const seen = observed[row]!
  const left = installed[row]!
  const unlike = differs.get(row)
  if (unlike !== undefined) return `failed to compare-and-set from ${value(unlike)}`
  if (seen === NONE) return `wrote ${value(left)}`
  if (left !== NONE) return `did compare-and-set ${value(seen)} to ${value(left)}`
  return history.fs[history.columns.f[start[row]!]!] === 'cas'
    ? `failed to compare-and-set and saw ${value(seen)}`
    : `read ${value(seen)}`
}
