/**
 * The options of a user's system may hold secrets. Those of a built-in system never refer to variables, because a received
 * run can choose them without the user's consent.
 */
import type { RunSpec } from '../../results/run.ts'
import type { System } from '../plugin/system.ts'
import { hideSecrets, referToSecret, revealSecrets } from '../secret-references.ts'
import { isSecretName } from '../secrets.ts'

type WithOptions = Pick<RunSpec, 'userSystem' | 'options'>

const mapTextOptions = <T extends WithOptions>(
  run: T,
  system: System,
  change: (text: string, name: string) => string,
): T => {
  if (run.userSystem === undefined) return run
  const options = Object.entries(run.options).map(([name, text]) => [
    name,
    system.options[name]?.type === 'text' ? change(text, name) : text,
  ])
  return { ...run, options: Object.fromEntries(options) }
}

/** The run as it is stored. */
export const hideOptions = <T extends WithOptions>(run: T, system: System): T =>
  mapTextOptions(run, system, (text, name) =>
    // A replay must not need a variable for a default that is written in the user's file.
    isSecretName(name) && text !== system.options[name]!.default
      ? referToSecret(text)
      : hideSecrets(text),
  )

/** The run as it is executed. @throws UsageError if a variable is not set */
export const revealOptions = <T extends WithOptions>(run: T, system: System): T =>
  mapTextOptions(run, system, revealSecrets)
