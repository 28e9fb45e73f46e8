/** How long final reads go on beyond the settling time, and at which pace. */
import { backendTraits } from '../../../results/contracts/backends.ts'
import type { RunSpec } from '../../../results/contracts/run.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Generator, Patience } from '../../plugin/generator.ts'
import { wrapStep } from './basic.ts'

/** On virtual time, a missing effect gets this much more time without faults. */
export const EXTRA_WAIT_MS = 600_000

/** Real time is too costly for that, and a simulation has bounded delays, for which its systems promise a deadline. */
export const allowsExtraWait = ({ backend, schedule }: Pick<RunSpec, 'backend' | 'schedule'>): boolean =>
  backendTraits[backend].isDeterministic && backendTraits[backend].runsProcesses && schedule.extraWait !== 'never'

export const withPatience = (inner: Generator, patience: Patience): Generator => ({
  step: (context) => wrapStep(inner.step({ ...context, patience }), (next) => withPatience(next, patience)),
  update: (context, event) => withPatience(inner.update({ ...context, patience }, event), patience),
})

/** A system that still makes progress gets this many settling times. */
export const MAX_SETTLING_TIMES = 10

/** A recovery is timed to within this share of its duration, unless that takes many reads. */
const PRECISION = { best: 1 / 40, worst: 1 / 5, perRead: 1 / 200 }

/** The pause between two rounds of reads that have gone on for this long. Ten minutes take about 130 rounds. */
export const chooseLatePauseNs = (waitedNs: number, reads = 1): number => {
  const share = Math.min(PRECISION.worst, Math.max(PRECISION.best, reads * PRECISION.perRead))
  return milliseconds(Math.ceil(Math.max(500, (waitedNs / 1e6) * share)))
}
