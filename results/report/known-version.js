/** Systems without a known version record one of these words in its place. */
const PLACEHOLDER_VERSIONS = ['own', 'custom-image', 'program', 'reference'];
/** Returns a run's version of the system, or the empty string for a placeholder or the image tag of a compose project. */
export const knownVersion = ({ systemVersion, userSystem }) => {
    const isCompose = typeof userSystem === 'object' && userSystem !== null && 'compose' in userSystem;
    return isCompose || PLACEHOLDER_VERSIONS.includes(systemVersion) ? '' : systemVersion;
};
