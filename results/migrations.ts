/** Brings a stored file of an earlier version into today's shape. No other code knows the earlier shapes. */
import { z } from 'zod'
import { resolveBackendAlias } from './aliases.ts'
import { type Format, storedVersions } from './versions.ts'

type Fields = Readonly<Record<string, unknown>>

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The backend was called `cluster`. Runs of the virtual machine move to `docker`, which runs the same containers. */
const nameBackend = ({ cluster, machine, ...rest }: Fields): Fields => {
  // If somebody has added `backend` to an old file, it wins over `cluster`.
  const backend = rest.backend ?? (machine === undefined ? cluster : 'vm')
  if (backend === undefined) return rest
  return resolveBackendAlias({ ...rest, backend: backend === 'vm' ? 'docker' : backend }) as Fields
}

/** The specification in a run or a finding of version 1. */
const upgradeSpec = (spec: Fields): Fields => nameBackend(spec)

const upgradeCi = ({ cases, ...record }: Fields): Fields => ({
  ...record,
  cases: Array.isArray(cases) ? cases.map((one) => (isFields(one) ? nameBackend(one) : one)) : cases,
})

const onlyAddsFields = (fields: Fields): Fields => fields

/** For each format, the step from version 1 to version 2, then that from 2 to 3, and so on. */
const steps: Partial<Record<Format, readonly ((fields: Fields) => Fields)[]>> = {
  run: [upgradeSpec],
  verdict: [onlyAddsFields],
  finding: [upgradeSpec],
  ci: [upgradeCi],
  huntPage: [onlyAddsFields],
}

/** Returns a schema that also reads the earlier versions of a format, and refuses the later ones. */
export const withMigration = <T extends z.ZodType>(format: Format, schema: T) =>
  z.preprocess((value, context) => {
    if (!isFields(value) || typeof value.version !== 'number' || !Number.isInteger(value.version)) return value
    const [version, current] = [value.version, storedVersions[format]]
    if (version > current) {
      const message = `written by a newer schism (format ${version}, and this one reads up to ${current}); update schism`
      context.addIssue({ code: 'custom', path: ['version'], message })
    }
    if (version < 1 || version >= current) return value
    return { ...steps[format]!.slice(version - 1).reduce((fields, step) => step(fields), value), version: current }
  }, schema)
