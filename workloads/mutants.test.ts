/**
 * Every rule has a mutant: a store that breaks it. Whole runs on virtual time must catch each one, and pass the correct
 * stores.
 */
import { describe, expect, test } from 'vitest'
import { unlimited } from '../checkers/core/checker.ts'
import { type EventInput, History } from '../checkers/core/history/history.ts'
import { findBrokenRule } from '../checkers/core/rule.ts'
import { runRules } from '../checkers/rules/run.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import { listRules } from '../harness/judge/list-rules.ts'
import { programMutants } from './testing/mutants/programs.ts'
import { rows, testRow } from './testing/mutants/table.ts'

const catalog = await loadCatalog()
const results = new Map<string, ReturnType<typeof testRow>>()

/** Runs a row once, whichever test asks first. */
const findResult = (row: (typeof rows)[number]) => {
  if (!results.has(row.name)) results.set(row.name, testRow(row, 'virtual'))
  return results.get(row.name)!
}

test.each(rows)(
  '$name: the correct store passes, and each mutant breaks its rule',
  { timeout: 300_000 },
  async (row) => {
    const { caught, problems } = await findResult(row)
    expect(problems).toEqual([])
    expect(caught.map(({ name }) => name)).toEqual(
      row.rules ? expect.arrayContaining([...row.rules]) : expect.any(Array),
    )
    expect(caught).not.toEqual([])
  },
)

type Step = readonly [process: number, f: string, key: string | undefined, value: unknown, result?: unknown]

const toHistory = (steps: readonly Step[]): History =>
  History.from(
    steps.flatMap(([process, f, key, value, result = value]): EventInput[] => {
      const call = { process, f, ...(key && { key }) }
      return [
        { ...call, type: 'invoke', value },
        { ...call, type: 'ok', value: result },
      ]
    }),
  )

const writesOutOfOrder: readonly Step[] = [
  [0, 'write', 'x', 1],
  [0, 'write', 'y', 1],
  [1, 'read', 'y', null, 1],
  [1, 'read', 'x', null],
]

/** No workload reaches these rules, so their mutants are histories for `schism check`. */
const historyMutants: readonly (readonly [checker: string, rule: string, steps: readonly Step[]])[] = [
  ['pram', 'pram', writesOutOfOrder],
  [
    'log',
    'log-transactions',
    [
      [
        0,
        'txn',
        undefined,
        [
          ['send', 0, 1],
          ['poll', null],
        ],
        [
          ['send', 0, [0, 1]],
          ['poll', { 0: [[0, 1]] }],
        ],
      ],
    ],
  ],
]

describe('the rules', () => {
  const findRule = (checker: string, steps: readonly Step[]) => {
    const { check } = catalog.checkers.get(checker)!
    const history = toHistory(steps)
    const verdict = check(history, unlimited)
    return verdict.valid === false ? findBrokenRule(check.rules!, verdict.anomalies[0], history) : undefined
  }

  test.each(historyMutants)('a history breaks the rule of %s named %s', (checker, rule, steps) => {
    expect(findRule(checker, steps)?.name).toBe(rule)
  })

  test('each one has a mutant', { timeout: 900_000 }, async () => {
    const caught = new Set([
      ...historyMutants.map(([checker, , steps]) => findRule(checker, steps)?.says),
      ...programMutants.map(([rule]) => runRules[rule].says),
    ])
    for (const row of rows) for (const { says } of (await findResult(row)).caught) caught.add(says)
    expect(listRules(catalog).flatMap(({ rule }) => (caught.has(rule.says) ? [] : [rule.says]))).toEqual([])
  })

  test('each checker that can find a violation declares them', () => {
    const without = [...catalog.checkers].flatMap(([name, { check }]) => (check.rules?.length ? [] : [name]))
    expect(without).toEqual(['availability', 'latency', 'stats'])
  })
})
