/** Works around a bug of glibc that can stall Node. */
import { access } from 'node:fs'

const WAKE_PERIOD_MS = 5000

/**
 * Gives Node's thread pool a small task now and then. Before version 2.41, glibc can lose the signal of a condition
 * variable (https://sourceware.org/bugzilla/show_bug.cgi?id=25847). A file operation then stays in the queue of an idle
 * pool until the next one arrives, and a process that only awaits this operation would hang for ever.
 */
export const keepThreadPoolAwake = (): void => {
  setInterval(() => access(process.execPath, () => {}), WAKE_PERIOD_MS).unref()
}
