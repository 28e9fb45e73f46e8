/** A missing effect is minimized without the extra wait, and never into a run that is only late. */
import { expect, test } from 'vitest'
import { WAITED_STAT } from '../../../checkers/run/settling.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { minimizeHastily } from './hasty.ts'
import { type CandidateRunner, Minimizer, type MinimizerOptions } from './minimizer.ts'
import type { Violation } from './violation.ts'

const toViolation = (run: object) =>
  ({
    run,
    anomaly: { checker: 'set' },
    result: { verdict: { checkers: { set: { stats: { [WAITED_STAT]: 630 } } } } },
  }) as unknown as Violation

/** Removes nodes one by one. With fewer than `lostFrom`, the effect is only late. */
const minimize = async (lostFrom: number) => {
  let waits = 0
  const candidates: CandidateRunner = {
    isPossible: () => true,
    execute: async ([run], _, onResult) => {
      const isHasty = run!.schedule.extraWait === 'never'
      waits += Number(!isHasty)
      onResult(run!, (isHasty || run!.nodes >= lostFrom) && toViolation(run!))
    },
  }
  const reduce = (run: RunRecord) => (run.nodes > 1 ? [{ ...run, nodes: run.nodes - 1 }] : [])
  const strategy = { passes: [(minimizer: Minimizer) => minimizer.applyWhilePossible(reduce)] }
  const options = { candidates, now: () => 0, until: 1 } as MinimizerOptions
  const found = toViolation({ backend: 'virtual-time', seed: 1, nodes: 9, schedule: {} })
  const { best } = await minimizeHastily(found, (violation) => new Minimizer(violation, strategy, options))
  return { nodes: best.run.nodes, schedule: best.run.schedule, waits }
}

test('only the smallest run of a lost effect waits', async () =>
  expect(await minimize(1)).toEqual({ nodes: 1, schedule: {}, waits: 1 }))

test('a run whose effect is only late is not kept', async () =>
  expect(await minimize(4)).toMatchObject({ nodes: 4, schedule: {} }))
