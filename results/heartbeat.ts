/** A process that is killed cannot say so. Running tests and hunts therefore give signs of life in their files. */

export const HEARTBEAT_MS = 4000

/** A test or a hunt that has given no sign of life for this long counts as killed. */
export const SILENCE_MS = 15_000
