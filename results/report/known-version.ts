/** Systems without a known version record one of these words in its place. */
const PLACEHOLDER_VERSIONS = ['own', 'custom-image', 'program', 'reference']

interface Versioned {
  readonly systemVersion: string
  readonly userSystem?: unknown
}

/**
 * Returns a run's version of the system, or the empty string for a placeholder or the image tag of a compose project.
 */
export const knownVersion = ({ systemVersion, userSystem }: Versioned): string => {
  const isCompose = typeof userSystem === 'object' && userSystem !== null && 'compose' in userSystem
  return isCompose || PLACEHOLDER_VERSIONS.includes(systemVersion) ? '' : systemVersion
}
