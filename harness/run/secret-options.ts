/**
 * The options of a user's system or workload may hold secrets. Options of built-in systems and workloads never expand
 * variables, because a run from someone else can set them without the user's consent.
 */

import type { RunSpec } from '../../results/contracts/run.ts'
import type { Catalog } from '../base/catalog.ts'
import { mapStrings } from '../base/foreign-text.ts'
import { hideSecrets, revealSecrets, toSecretReference } from '../base/secret-references.ts'
import { isSecretName } from '../base/secret-rule.ts'
import { unmaskVariables } from '../base/secrets.ts'
import type { Workload } from '../plugin/workload.ts'

type WithOptions = Pick<RunSpec, 'system' | 'userSystem' | 'options'> & {
  /** The name of the workload, or the path of its file. */
  readonly workload?: string | undefined
}

const listOwnOptions = (run: WithOptions, { systems, workloads }: Catalog): Workload['options'] => {
  // A hunt that names no workload may draw any.
  const possible = [...workloads].flatMap(([name, { file, origin, options }]) =>
    origin !== undefined && [undefined, name, file].includes(run.workload) ? [options] : [],
  )
  return Object.assign({}, run.userSystem !== undefined && systems.get(run.system)?.options, ...possible)
}

const mapTextOptions = <T extends WithOptions>(
  run: T,
  catalog: Catalog,
  change: (text: string, isSecret: boolean) => string,
): T => {
  const own = listOwnOptions(run, catalog)
  const options = Object.entries(run.options).map(([name, text]) => {
    const option = own[name]
    if (option?.type !== 'text') return [name, text]
    // A default value does not count as secret. It is in the user's file already, and hiding it would make replays need
    // a variable.
    return [name, change(text, isSecretName(name) && text !== option.default)]
  })
  return { ...run, options: Object.fromEntries(options) }
}

/** Replaces the secrets in the options by references, for storage. */
export const hideOptions = <T extends WithOptions>(run: T, catalog: Catalog): T =>
  mapTextOptions(run, catalog, (text, isSecret) => (isSecret ? toSecretReference : hideSecrets)(text))

/**
 * Replaces the references in the options by their secrets, for execution. The plan of a user's own system or workload
 * also gets back the values of the variables that its run has masked.
 * @throws UsageError if a variable is not set
 */
export const revealOptions = <T extends RunSpec>(run: T, catalog: Catalog): T => ({
  ...mapTextOptions(run, catalog, (text) => revealSecrets(text)),
  ...((run.userSystem ?? run.workloadFile) !== undefined && { schedule: mapStrings(run.schedule, unmaskVariables) }),
})
