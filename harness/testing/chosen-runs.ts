/** Plays the choices of a hunt without executing its runs. */
import type { RunRecord } from '../../results/contracts/run.ts'
import type { RunResult } from '../executor/executor.ts'
import type { Activity } from '../judge/activity.ts'
import type { RunChooser } from '../search/loop/search.ts'

type Seen = Omit<Partial<RunResult>, 'activity'> & { readonly activity?: Partial<Activity> }

/** Returns the next runs, each with the name of its strategy. All are valid, and show what `see` returns. */
export const chooseRuns = (chooser: RunChooser, count: number, see: (run: RunRecord) => Seen = () => ({})) =>
  Array.from({ length: count }, () => {
    const { run, strategy, learn } = chooser.next()
    const seen = see(run)
    const hit = run.schedule.episodes.filter((_, nth) => seen.activity?.effectiveEpisodes?.includes(nth) ?? true)
    const activity = { faults: Object.fromEntries(hit.map(({ fault }) => [fault, 1])), ...seen.activity }
    void learn!({ verdict: { valid: true, outcome: 'valid' }, tookMs: 1, ...seen, activity } as RunResult)
    return { ...run, strategy }
  })
