/** Systems without a known version record one of these words in its place. */
const PLACEHOLDER_VERSIONS = ['own', 'custom-image', 'program', 'reference']

/** Returns the version, or the empty string for a placeholder. */
export const knownVersion = (version: string): string =>
  PLACEHOLDER_VERSIONS.includes(version) ? '' : version
