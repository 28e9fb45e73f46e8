/** Tests the journal that workers share. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { EffectJournal } from './journal.ts'

const createPath = (): string => {
  const folder = createTestFolder()
  return join(folder, 'effects.jsonl')
}

const summarize = (journal: EffectJournal, key: string) =>
  journal.read(key).map(({ seq, by, value }) => [seq, by, value])

test('all workers see the effects of all keys in one order', () => {
  const path = createPath()
  const [one, other] = [new EffectJournal(path), new EffectJournal(path)]
  const numbers = [one.append('w1', 'a', 'x', 'ä'), other.append('w2', 'b', 'x', 2), other.append('w2', 'a', 'x', 3)]
  expect(numbers).toEqual([1, 2, 3])
  for (const journal of [one, other, new EffectJournal(path)])
    expect(summarize(journal, 'a')).toEqual([
      [1, 'w1', 'ä'],
      [3, 'w2', 3],
    ])
})

test('an entry that a kill has torn neither counts nor damages the next one', () => {
  const path = createPath()
  const journal = new EffectJournal(path)
  appendFileSync(path, '\n["a",{"ms":1,"by":"w2","ty')
  expect(journal.read('a')).toEqual([])
  journal.append('w1', 'a', 'x', 1)
  expect(summarize(journal, 'a')).toEqual([[1, 'w1', 1]])
})
