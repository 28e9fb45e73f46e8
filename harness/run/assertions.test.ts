/** Assertions in whole simulated runs. */
import { expect, test } from 'vitest'
import { findingSpec } from '../../results/contracts/finding.ts'
import { consoleReport } from '../../results/report/render/console.ts'
import { defineSimulation } from '../backends/shared/node/simulation.ts'
import { loadCatalog } from '../base/catalog.ts'
import { Coverage, describeCoverage } from '../search/loop/coverage.ts'
import { simulateRun } from '../testing/trials.ts'
import { planRun } from './plan.ts'
import type { RunRequest } from './request.ts'

/** Its IDs are always unique, but it asserts that its counter survives a restart, which is false. */
const ids = defineSimulation({
  summary: 'unique IDs',
  claims: () => ({ id: { model: 'linearizable', says: 'no id is given twice' } }),
  program({ assert, send, random }) {
    const name = random()
    let count = 0
    assert.node.atLeast('the counter survives', '', count)
    return {
      receive({ src, body }) {
        assert.node.raise('the counter survives', '', ++count)
        assert.sometimes(count > 1, 'a second request')
        assert.sometimes(count > 1e6, 'a million requests')
        send(src, { type: 'generate_ok', in_reply_to: body.msg_id!, value: `${name}-${count}` })
      },
    }
  },
})

const builtIn = await loadCatalog()
const entry = {
  ...builtIn.systems.get('raft')!,
  ...ids,
  primaries: undefined,
  membership: undefined,
}
const catalog = { ...builtIn, systems: new Map([['ids', entry]]) } as unknown as typeof builtIn

const simulate = (request: Partial<RunRequest>) => {
  const usual = { system: 'ids', backend: 'sim', seed: 1, timeLimitS: 2, rate: 30 } as const
  return simulateRun(planRun({ ...usual, options: {}, ...request }, catalog), catalog)
}
const schedule = { episodes: [{ at: 0.5, for: 0.2, fault: 'kill', plan: { targets: ['n2'] } }] }

test('a failed assertion is a violation that the report shows, and the run still reaches its end', async () => {
  const { simulated, verdict, findViolation } = await simulate({ schedule })
  expect(findViolation()?.anomaly).toMatchObject({ type: 'assertion', node: 'n2' })
  expect(verdict.reasons).toEqual([])
  expect(consoleReport({ ...simulated, folder: '.' })).toMatch(
    /broke an assertion: "the counter survives" failed on n2 at 0\.7/,
  )
})

test('a run without assertions is valid, and its command and a finding of it say that they were off', async () => {
  const { outcome, simulated } = await simulate({ schedule, assertions: 'off' })
  expect([outcome, simulated.activity.assertions]).toEqual(['valid', undefined])
  expect(simulated.run.command).toContain('--assertions off')
  expect(findingSpec.parse(simulated.run).assertions).toBe('off')
})

test('assertions that hold leave the history unchanged, and a hunt lists those that it never reached', async () => {
  const [on, off] = [await simulate({}), await simulate({ assertions: 'off' })]
  expect([...on.simulated.history]).toEqual([...off.simulated.history])
  expect(on.outcome).toBe('valid')
  expect(on.activity.situations).toContain('no fault: assertion, a second request')
  const coverage = new Coverage()
  coverage.add(on.simulated, { verdict: on.verdict, activity: on.activity, tookMs: 1 }, 1)
  expect(describeCoverage(coverage).slice(-2)).toEqual([
    'assertions: 1 of 2 reached',
    '  never reached: a million requests',
  ])
})
