/** The generated part of docs/reference/promises.md: which promises each workload can check, and at which level. */
import { consistencyModels } from '../../checkers/shared/promises.ts'
import type { Catalog } from '../../harness/base/catalog.ts'
import { findLevel } from '../../harness/judge/promise.ts'
import type { Workload } from '../../harness/plugin/workload.ts'
import { formatTable } from './markdown.ts'

const describeLevels = (workload: Workload): string => {
  if (workload.promises === undefined) return 'any promise'
  const levels = Object.keys(workload.promises).map((level) => {
    const same = consistencyModels.filter((one) => one !== level && findLevel(workload, one) === level)
    return same.length === 0 ? `**${level}**` : `**${level}** (${same.join(', ')})`
  })
  return levels.join('<br>')
}

/** Formats the table of workloads and the levels that they check. Workloads with the same levels share a row. */
export const describePromises = ({ workloads, programWorkloads }: Catalog): string => {
  const rows = new Map<string, string[]>()
  const add = (name: string, workload: Workload): void => {
    const levels = describeLevels(workload)
    rows.set(levels, [...(rows.get(levels) ?? []), name])
  }
  for (const [name, workload] of workloads) add(`\`${name}\``, workload)
  for (const [name, workload] of programWorkloads) add(`\`${name}\` (program)`, workload)
  return formatTable(
    ['workloads', 'levels'],
    [...rows].map(([levels, names]) => [names.join(', '), levels]),
  ).join('\n')
}
