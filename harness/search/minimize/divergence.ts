/** Compares the history of a replay with a recorded one. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readRegularFile } from '../../../results/regular-file.ts'
import type { RunSpec } from '../../../results/run.ts'
import { files, withFileError } from '../../../results/store.ts'
import { listChangedInputs } from '../../backends/vm/machine.ts'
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

/**
 * Describes where a replay first diverges from the history in the folder `from`. Returns undefined if it never does.
 * @param isWhole false if the replay was stopped early, so that its history need only be a prefix
 */
export const describeDivergence = (
  recorded: RunSpec,
  from: string,
  { folder, run }: RunResult,
  isWhole = true,
): string | undefined => {
  const lines = readHistoryLines(from)
  // If `--stop-on-violation` ended the recorded run, the replay continues past that point, so compare only up to it.
  const stop = lines.findIndex(isStopMark)
  const end = stop === -1 ? undefined : stop
  const [before, now] = [lines.slice(0, end), readHistoryLines(folder!).slice(0, end)]
  const at = (isWhole && before.length > now.length ? before : now).findIndex(
    (_, nth) => before[nth] !== now[nth],
  )
  if (at === -1) return undefined
  const changed = listChangedInputs(recorded.machine?.inputs, run?.machine?.inputs)
  const why = changed.length === 0 ? '' : `; these inputs have changed: ${changed.join(', ')}`
  return `the history differs from the recorded one from event ${at} on${why}`
}
