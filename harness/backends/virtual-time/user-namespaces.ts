/** Finds the setting of the kernel that denies user namespaces to the supervisor. */
import { readFileSync } from 'node:fs'
import { tryOr } from '../../../checkers/core/try-or.ts'

const SETTINGS = [
  { name: 'user.max_user_namespaces', denies: '0', allows: '15000', owner: 'the kernel' },
  { name: 'kernel.unprivileged_userns_clone', denies: '0', allows: '1', owner: 'the kernel' },
  // This is the default since Ubuntu 24.04. A process may create the namespace, but has no capabilities in it.
  { name: 'kernel.apparmor_restrict_unprivileged_userns', denies: '1', allows: '0', owner: 'AppArmor' },
] as const

/** What the supervisor says if it does not get a user namespace, or the rights in one (jails/sandbox.c). */
const DENIED = /namespace|[ug]id_map|setgroups/

const readSetting = (name: string): string =>
  tryOr('', () => readFileSync(`/proc/sys/${name.replace('.', '/')}`, 'utf8').trim())

/** Adds the remedy to an error of the supervisor, if a setting explains it. */
export const withRemedy = (error: string): string => {
  const found = DENIED.test(error) && SETTINGS.find(({ name, denies }) => readSetting(name) === denies)
  if (!found) return error
  return `${error}; ${found.owner} forbids user namespaces: allow them with "sudo sysctl -w ${found.name}=${found.allows}"`
}
