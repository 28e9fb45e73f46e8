/** What the catalog says about the records. */
import { listParts } from './parts.ts'
import { findState, readRecord } from './records.ts'

export interface Acceptance {
  /** For each part, the date of its oldest result, or what it lacks. */
  readonly dates: ReadonlyMap<string, string>
  /** The part, the check and the reason. */
  readonly knownFailures: readonly (readonly string[])[]
}

export const describeAcceptance = async (): Promise<Acceptance> => {
  const parts = await listParts()
  const dates = parts.map(({ name, checks }) => {
    const record = readRecord(name)
    const days = checks.flatMap((check) => record[check.name]?.on ?? [])
    if (days.length < checks.length) return [name, 'not yet'] as const
    const failed = checks.filter((check) => !record[check.name]!.passed).length
    const failures = failed === 0 ? '' : ` (${failed} of ${checks.length} checks failed)`
    return [name, `${days.toSorted()[0]}${failures}`] as const
  })
  const knownFailures = parts.flatMap(({ name, checks }) =>
    checks
      .filter((check) => findState(check, readRecord(name)) === 'known failure')
      .map((check) => [`\`${name}\``, check.name, check.knownFailure!]),
  )
  return { dates: new Map(dates), knownFailures }
}
