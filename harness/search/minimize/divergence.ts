/** Compares the history of a replay with a recorded one. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readRegularFile } from '../../../results/regular-file.ts'
import { files, withFileError } from '../../../results/store.ts'
import type { RunResult } from '../../executor/executor.ts'

/** The lines of a stored history; none if there is no such file. */
export const readHistoryLines = (folder: string): readonly string[] => {
  const file = join(folder, files.history)
  if (!existsSync(file)) return []
  const text = withFileError(file, 'cannot be read', () => readRegularFile(file).toString())
  return text.split('\n').slice(0, -1)
}

const isStopMark = (line: string): boolean =>
  line.includes('"process":"nemesis","f":"observe","value":{"kind":"stopped"')

/** A user's fault may declare effects that an older run has not recorded. They change nothing in the run. */
const isSameEvent = (before: string | undefined, now: string | undefined): boolean =>
  before === now || (!!now?.includes('"phase":"inject"') && before === now.replace(/,"effects":\{.*\}\}\}$/, '}}'))

/**
 * Describes where a replay first diverges from the history in the folder `from`. Returns undefined if it never does.
 */
export const describeDivergence = (from: string, { folder }: RunResult): string | undefined => {
  const lines = readHistoryLines(from)
  // If `--stop-on-violation` ended the recorded run, the replay continues past that point, so compare only up to it.
  const stop = lines.findIndex(isStopMark)
  const end = stop === -1 ? undefined : stop
  const [before, now] = [lines.slice(0, end), readHistoryLines(folder!).slice(0, end)]
  const at = (before.length > now.length ? before : now).findIndex((_, nth) => !isSameEvent(before[nth], now[nth]))
  return at === -1 ? undefined : `the history differs from the recorded one from event ${at} on`
}
