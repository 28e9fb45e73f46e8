/** Debian releases that images can be built on, oldest first. */
export const debianReleases = ['bullseye', 'bookworm', 'trixie', 'sid'];
