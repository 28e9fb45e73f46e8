/** Follows the field `servedBy` from a stored history to the reports. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { readHistoryFrom } from '../formats/read.ts'
import { HistoryLog } from '../store.ts'
import { createTestFolder } from '../testing/folders.ts'
import { layOutProof } from './drawing.ts'
import { buildProof } from './proof.ts'
import { readRunEvents } from './run-events.ts'
import { roundTripOperations } from './testing/operations.ts'

const history = History.from([
  { type: 'invoke', process: 0, f: 'add', value: 7, node: 'r2' },
  { type: 'ok', process: 0, f: 'add', value: 7, node: 'r2', servedBy: 'r1' },
  { type: 'invoke', process: 1, f: 'read', value: null, node: 'r3' },
  { type: 'ok', process: 1, f: 'read', value: [], node: 'r3' },
])

test('a stored history keeps the node that served an operation', () => {
  const folder = createTestFolder()
  const path = join(folder, 'history.jsonl')
  const writer = new HistoryLog(path)
  for (const event of history) writer.append(event)
  writer.close()
  const stored = readHistoryFrom(readFileSync(path, 'utf8'), 'history.jsonl').history
  expect([...stored].map(({ servedBy }) => servedBy)).toEqual([undefined, 'r1', undefined, undefined])
})

test('checkers see only the assigned nodes', () => {
  expect(history.nodeNames).toEqual(['r2', 'r3'])
  expect(history.nodeName(1)).toBe('r2')
})

test('a proof and its drawing name the node that served an operation, or else the assigned node', () => {
  const anomaly = { checker: 'set', type: 'lost', summary: '7 was lost', ops: [0, 2] }
  const proof = buildProof(history, anomaly, readRunEvents(history), { limit: 10, width: 40 })
  expect(proof.operations.map(({ node }) => node)).toEqual(['r1', 'r3'])
  expect(layOutProof(proof)?.lanes).toEqual(['r1, process 0', 'r3, process 1'])
})

test('the timeline names the same nodes as the proof', () => {
  const operations = roundTripOperations(history)
  expect([0, 1].map((place) => operations.facts(place).node)).toEqual(['r1', 'r3'])
})
