/** For tests only: selects the real systems that a container test starts. */

/** The real systems that `.ci/run` tests. `npm run acceptance` tests all. */
export const SYSTEMS_IN_CI: readonly string[] = ['etcd', 'postgres', 'redis-sentinel']

/** `npm run acceptance` runs a test file once for each of its systems, and names the system in SCHISM_SYSTEM. */
export const isSelected = (system: string): boolean =>
  process.env.SCHISM_SYSTEM === undefined ? SYSTEMS_IN_CI.includes(system) : system === process.env.SCHISM_SYSTEM
