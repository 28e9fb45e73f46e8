/** Tells a running test or hunt from one that was killed. */
import { lstatSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tryOr } from '../../checkers/core/try-or.ts'
import { HEARTBEAT_MS, SILENCE_MS } from '../../results/contracts/heartbeat.ts'
import { readTextFile } from '../../results/regular-file.ts'
import { wallTime } from './clock.ts'
import { findLiveness, identifyOwnController } from './controller.ts'
import { collectErrorMessages } from './errors.ts'

/** Lies in the folder of a run while a process writes to it, and names that process. */
const LIVE_MARK = '.controller'

/** A process of another machine or container cannot be looked up, so its last sign of life decides. */
export const isAtWork = (controller: string, lastSignMs: number): boolean => {
  const liveness = findLiveness(controller)
  return liveness === 'unknown' ? wallTime().getTime() - lastSignMs < SILENCE_MS : liveness === 'alive'
}

/** Marks a run as live until the result is disposed. A failing disk is left to the run's own files to report. */
export const markRunAsLive = (folder: string): Disposable => {
  const path = join(folder, LIVE_MARK)
  collectErrorMessages(() => writeFileSync(path, identifyOwnController()))
  const touch = () => collectErrorMessages(() => utimesSync(path, wallTime(), wallTime()))
  const timer = setInterval(touch, HEARTBEAT_MS).unref()
  return {
    [Symbol.dispose]: () => {
      clearInterval(timer)
      collectErrorMessages(() => rmSync(path))
    },
  }
}

export const isRunLive = (folder: string): boolean => {
  const path = join(folder, LIVE_MARK)
  return tryOr(false, () => isAtWork(readTextFile(path, { maxBytes: 200 }), lstatSync(path).mtimeMs))
}
