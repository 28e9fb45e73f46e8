import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import { defineRules, situationFromStat, withRules } from '../../checkers/core/rule.ts'
import { judgeRules, requireMainRules } from './rules.ts'

const history = History.from([])
const { main, minor } = defineRules(
  { source: 'this test' },
  {
    main: { says: 'a', broken: 'broke a', situation: situationFromStat('a', 'an a'), isMain: true },
    minor: { says: 'b', broken: 'broke b', situation: situationFromStat('b', 'a b') },
  },
)

test.each([
  [{ a: 0, b: 1 }, { valid: 'unknown', code: 'rule-not-tested' }, ['not-tested', 'held']],
  [{ a: 1, b: 0 }, { valid: true }, ['held', 'not-tested']],
])('a run with the situations %j is %j', (stats, expected, statuses) => {
  const check = withRules([main, minor], () => ({ valid: true, stats }))
  const verdict = requireMainRules(check, 2)(history, unlimited)
  expect(verdict).toMatchObject(expected)
  const { rules = [] } = judgeRules([main, minor], verdict, history)
  expect(rules.map(({ status }) => status)).toEqual(statuses)
})
