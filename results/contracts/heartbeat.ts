/** A process that is killed cannot say so. Running tests and hunts therefore give signs of life in their files. */

export const HEARTBEAT_MS = 2000

/** A test or a hunt of another machine that has given no sign of life for this long counts as killed. */
export const SILENCE_MS = 15_000

/** The page of a hunt waits only this long, because it can take that back, and nothing else depends on it. */
export const PAGE_SILENCE_MS = 6000
