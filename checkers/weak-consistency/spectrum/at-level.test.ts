import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { parseHistoryLines } from '../../testing/histories.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { weakHistories } from '../../testing/weak-histories.ts'
import { boundedStaleness } from '../bounded-staleness/index.ts'
import { withLevelFallback } from './at-level.ts'
import { levels } from './levels.ts'

const judge = (name: string, ...text: readonly string[]) => {
  const { plugin } = levels.find((level) => level.name === name)!
  return withLevelFallback(name, plugin.check)(parseHistoryLines(...text), unlimited)
}

describe('a level that is undecided because of repeated values', () => {
  const twice = ['0 invoke write 2', '0 ok write 2', '0 invoke write 2', '0 ok write 2']
  test('is valid if a stronger level is valid', () => {
    for (const { name } of levels) expect(judge(name, ...twice, '0 invoke read', '0 ok read 2').valid).toBe(true)
  })
  test('is valid if the history is linearizable, even for bounded staleness, which has no place in the hierarchy', () => {
    const checker = withLevelFallback('bounded-staleness', boundedStaleness({}))
    const history = parseHistoryLines(...twice, '0 invoke read', '0 ok read 2')
    expect(checker(history, unlimited).valid).toBe(true)
  })
  test('is violated if a weaker level is violated', () => {
    const forgotten = ['1 invoke write 3', '1 ok write 3', '1 invoke read', '1 ok read null']
    const read = ['2 invoke read', '2 ok read 2']
    const verdict = judge('causal', ...twice, ...read, ...forgotten)
    expect(verdict.valid).toBe(false)
  })
})

test('with repeated values, the verdicts respect the implications between levels', async () => {
  const histories = weakHistories({ operations: 7, unique: false, indeterminate: 2 })
  await fc.assert(
    fc.property(histories, (history) => {
      const verdicts = new Map(
        levels.map(({ name, plugin }) => [name, withLevelFallback(name, plugin.check)(history, unlimited).valid]),
      )
      for (const { name, implies } of levels)
        for (const weaker of implies) {
          if (verdicts.get(name) === true) expect(verdicts.get(weaker)).toBe(true)
          if (verdicts.get(weaker) === false) expect(verdicts.get(name)).toBe(false)
        }
    }),
    { numRuns: propertyRuns(60) },
  )
})
