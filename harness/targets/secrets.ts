/** Takes the secrets out of the description of a user's system, and puts them back before it is used. */
import { isSshSystem } from '../../results/contracts/system-kinds.ts'
import type { UserSystem } from '../../results/contracts/user-system.ts'
import { omitUndefined } from '../../results/defined.ts'
import type { Catalog } from '../base/catalog.ts'
import { hideSecrets, revealSecrets, toSecretReference } from '../base/secret-references.ts'

const commandLists = ['faultCommand', 'healCommand', 'evidenceCommand'] as const

/** Applies `change` to each string that may hold a secret: commands and the client's argument. */
const mapSecretTexts = (system: UserSystem, change: (text: string, client?: string) => string): UserSystem => {
  if (typeof system === 'string') return system
  if ('program' in system) return { ...system, program: change(system.program) }
  if (isSshSystem(system)) {
    const { startCommand: start, logCommand: log } = system
    return { ...system, ...omitUndefined({ startCommand: start && change(start), logCommand: log && change(log) }) }
  }
  const [name = '', ...argument] = system.client.split(':')
  const client = argument.length === 0 ? name : `${name}:${change(argument.join(':'), name)}`
  if ('compose' in system) return { ...system, client }
  const commands = commandLists.flatMap((list) =>
    system[list] === undefined ? [] : [[list, system[list].map((command) => change(command))]],
  )
  return { ...system, client, ...Object.fromEntries(commands) }
}

/** Replaces secrets with references, so that the system can be stored with a run. */
export const hideSystemSecrets = (system: UserSystem, { protocols }: Catalog): UserSystem =>
  mapSecretTexts(system, (text, client = '') =>
    protocols.get(client)?.argument?.isSecret ? toSecretReference(text) : hideSecrets(text),
  )

/**
 * Replaces references to secrets with their values from the environment.
 * @throws UsageError if a variable is not set
 */
export const revealSystemSecrets = (system: UserSystem): UserSystem => mapSecretTexts(system, revealSecrets)
