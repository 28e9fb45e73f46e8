/** The values that the settings of a command may have, on the command line and in code. */
import { UsageError } from '../base/errors.ts'

export const optionRanges = {
  /** The maximum is 24 days, because Node's timers support no longer delay. */
  timeLimit: { type: 'duration', unit: 'ms', min: 1, max: 24 * 86_400_000 },
  runs: { type: 'integer', min: 1, max: 2 ** 28 },
  /** The number of runs of a test or a replay. The maximum is lower because every such run is stored on disk. */
  storedRuns: { type: 'integer', min: 1, max: 100_000 },
  shrinkRuns: { type: 'integer', min: 0, max: 2 ** 28 },
  jobs: { type: 'integer', min: 1, max: 256 },
  memory: { type: 'size', min: 2 ** 20, max: 2 ** 40 },
} as const

/** Parses a seed or a range of seeds, such as `7` or `1..100`. @throws UsageError */
export const parseSeeds = (text: string): { readonly first: number; readonly count: number } => {
  const [, from, to = from] = /^(\d+)(?:\.\.(\d+))?$/.exec(text) ?? []
  if (from === undefined || Number(to) >= 2 ** 31)
    throw new UsageError(`--seeds ${text}: expected FROM..TO, such as 1..1000`)
  if (Number(to) < Number(from)) throw new UsageError(`--seeds ${text}: the end is smaller than the start`)
  return { first: Number(from), count: Number(to) - Number(from) + 1 }
}
