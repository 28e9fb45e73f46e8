/** Decides when `schism check` uses more than one thread. */
import { statSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { tryOr } from '../../checkers/core/try-or.ts'
import type { CoreSemaphore } from '../executor/slots.ts'

/** Inputs up to this total size start on one thread, which usually finishes them within `DELAY_MS`. */
const SMALL_BYTES = 2 ** 20
/** How long the other threads wait. This is CPU time, because more threads do not help on a busy machine. */
const DELAY_MS = 2000
const POLL_MS = 200

/**
 * Gives small files to one thread at first. Each thread loads and compiles the checkers again, which costs more than
 * checking its share. A small history may still be hard, so the other threads join after a moment.
 */
export const delayMoreThreads = (slots: CoreSemaphore, threads: number, paths: readonly string[]): void => {
  const bytes = paths.reduce((sum, path) => sum + sizeOf(path), 0)
  if (threads > 1 && bytes <= SMALL_BYTES) void slots.use(threads - 1, waitForDelay)
}

const waitForDelay = async (): Promise<void> => {
  const before = process.cpuUsage()
  while (process.cpuUsage(before).user < DELAY_MS * 1000) await setTimeout(POLL_MS, undefined, { ref: false })
}

/** An error is reported later, when the file is read. */
const sizeOf = (path: string): number => {
  const stats = tryOr(undefined, () => statSync(path))
  return stats?.isFile() === false ? Number.POSITIVE_INFINITY : (stats?.size ?? 0)
}
