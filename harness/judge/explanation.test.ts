import { describe, expect, test } from 'vitest'
import { type Checker, unlimited } from '../../checkers/core/checker.ts'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { setChecker } from '../../checkers/data-types/set/index.ts'
import register from '../../checkers/models/register.ts'
import { linearizable } from '../../checkers/strong-consistency/linearizable/index.ts'
import { okEvents } from '../../checkers/testing/histories.ts'
import { explainViolation } from './explanation.ts'
import { makeVerdictRecord } from './record.ts'

const explain = (check: Checker, events: readonly EventInput[], limits = unlimited) => {
  const history = History.from(events)
  const verdict = makeVerdictRecord('x', { checker: check(history, unlimited) })
  return explainViolation(verdict, { checker: check }, history, limits)
}

const stale = [...okEvents(0, 'write', 1), ...okEvents(0, 'write', 2), ...okEvents(1, 'read', null, 1)]

describe('explaining violations', () => {
  test('a linearizability violation gets a partial linearization and the strongest satisfied level', async () => {
    const { witness, placement } = await explain(linearizable(register), stale)
    expect(witness).toMatchObject({
      valid: false,
      partial: { ops: [0, 2], states: ['1', '2'], stuck: 4, pending: [4] },
    })
    expect(placement).toMatchObject({ strongest: 'sequential', weakestBroken: 'linearizable' })
  })

  test('a violation from a checker without a model gets no explanation', async () => {
    const verdict = await explain(setChecker, [...okEvents(0, 'add', 1), ...okEvents(0, 'read', null, [])])
    expect(verdict.valid).toBe(false)
    expect(verdict).not.toHaveProperty('witness')
    expect(verdict).not.toHaveProperty('placement')
  })

  test('a violation is still reported if its explanation exceeds the limits', async () => {
    const verdict = await explain(linearizable(register), stale, { exceeded: () => 'out of time' })
    expect(verdict.valid).toBe(false)
    expect(verdict).not.toHaveProperty('witness')
  })
})

test('a valid history gets no explanation', async () => {
  const verdict = await explain(linearizable(register), okEvents(0, 'write', 1))
  expect(Object.keys(verdict)).not.toContain('placement')
})
