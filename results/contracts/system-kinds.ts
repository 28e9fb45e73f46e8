/** Tells the kinds of `user-system.ts` apart without its schemas, which `schism check` must not load. */

/** Whether a system runs on hosts that schism reaches with `ssh`. */
export const isSshSystem = <S>(system: S): system is Extract<S, { readonly system: string }> =>
  typeof system === 'object' && system !== null && 'system' in system

/** The file of a user's system or test. On hosts, a name without a dot or a slash is a built-in system. */
export const findSystemFile = (
  system: string | { readonly system: string } | object | undefined,
): string | undefined => {
  if (typeof system !== 'object') return system
  return 'system' in system && /[./\\]/.test(system.system) ? system.system : undefined
}
