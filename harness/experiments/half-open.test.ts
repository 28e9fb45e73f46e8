/** Made-up systems say with which treatment of their half-open connections they pass. */
import { expect, test } from 'vitest'
import type { Verdict } from '../../checkers/core/checker.ts'
import { excuseLongTimes } from '../../checkers/run/expiry.ts'
import { testExcuse } from '../../checkers/testing/excuses.ts'
import { buildRunHistory, observationEvents } from '../../checkers/testing/run-histories.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import { makeVerdictRecord } from '../judge/record.ts'
import { Experiments } from './experiments.ts'
import { observeTimeouts } from './half-open.ts'
import type { Executed } from './references.ts'

const BROKEN: Verdict = { valid: false, anomalies: [{ type: 'wrong', summary: 'it is not followed', ops: [] }] }

const toResult = (passes: boolean): Executed => ({
  verdict: makeVerdictRecord('', { feed: passes ? { valid: true } : BROKEN }),
  history: buildRunHistory(),
  reasons: [],
})

const judge = async (passes: (treatment: Schedule['halfOpen']) => boolean) => {
  const run = { backend: 'virtual-time', schedule: { episodes: [] } } as unknown as RunRecord
  const evidence = await new Experiments<Executed>().conduct(observeTimeouts(run, toResult(false)), async (other) =>
    toResult(passes(other.schedule.halfOpen)),
  )
  const history = buildRunHistory(...evidence.map((one) => observationEvents(1, one)))
  const verdict = excuseLongTimes('feed', BROKEN, history)
  return verdict.excuses?.[0]?.name ?? verdict.valid
}

test.each([1500, 7200])('a timeout of %i s is excused', async (timeoutS) => {
  expect(await judge((treatment) => treatment === 'reset' || treatment! > timeoutS)).toBe('slow-timeout')
})

testExcuse('slow-timeout', 'a follower that waits for ever', () => judge((treatment) => treatment === 'reset'))
testExcuse('slow-timeout', 'a loss that an hourly job covers up, beside an idle connection', () =>
  judge((treatment) => treatment !== 'reset'),
)
