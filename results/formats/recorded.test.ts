/**
 * Histories recorded from real systems still satisfy and violate the same consistency levels as when they were
 * recorded.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { restrictToOperations } from '../../checkers/testing/histories.ts'
import { listAnomalies } from '../../checkers/testing/verdicts.ts'
import spectrum from '../../checkers/weak-consistency/spectrum/index.ts'
import { levels } from '../../checkers/weak-consistency/spectrum/levels.ts'
import { readHistory } from './read.ts'

const folder = join(import.meta.dirname, '../../corpus/histories/recorded')
const expectedLevels: Readonly<Record<string, readonly [strongest: string, weakestBroken: string]>> = {
  'etcd.jsonl': ['linearizable', 'none'],
  'etcd-serializable-reads.jsonl': ['sequential', 'linearizable'],
  'redis-replica-reads.jsonl': ['none', 'consistent-prefix, monotonic-reads, read-your-writes'],
}

test('every recorded history has expected consistency levels', () => {
  const recorded = readdirSync(folder).filter((name) => name.endsWith('.jsonl'))
  expect(recorded.toSorted()).toEqual(Object.keys(expectedLevels).toSorted())
})

test.each(Object.entries(expectedLevels))(
  '%s satisfies and violates the expected consistency levels',
  (name, [strongest, weakestBroken]) => {
    const { history } = readHistory(join(folder, name))
    const verdict = spectrum.check(history, unlimited)
    expect(verdict.stats).toEqual({ strongest, weakestBroken })
    for (const { summary, ops } of listAnomalies(verdict)) {
      const level = levels.find(({ name }) => summary.startsWith(`not ${name}: `))!
      expect(level.plugin.check(restrictToOperations(history, ops), unlimited).valid).toBe(false)
    }
  },
)
