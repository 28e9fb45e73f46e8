/** Follows the field `servedBy` from a stored history to the reports. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { readHistoryFrom } from '../formats/read.ts'
import { HistoryLog } from '../store.ts'
import { createTestFolder } from '../testing/folders.ts'
import { layOutProof } from './drawing.ts'
import { chunkMessageLog } from './message-pieces.ts'
import { buildProof } from './proof.ts'
import { pageData } from './render/page-data.ts'
import { readRunEvents } from './run-events.ts'
import { sampleRun } from './sample.test-helper.ts'
import { withServers } from './servers.ts'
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

test('after a redirect that only the messages show, the story, the proof and the timeline name the same node', () => {
  const read = { process: 0, f: 'read', value: null, node: 'n2' }
  const redirected = History.from([
    { ...read, type: 'invoke', time: 1e9 },
    { ...read, type: 'ok', value: 16, time: 1.003e9 },
  ])
  const log = '1.001000 n2 -> c10 (0.7 ms) error {"leader":"n1"}\n1.003000 n1 -> c11 (0.7 ms) read_ok {"value":16}\n'
  const { run, verdict } = sampleRun('register', { seconds: 1 })
  const input = {
    run: { ...run, schedule: { ...run.schedule, calls: [] } },
    verdict: { ...verdict, anomalies: [{ checker: 'linearizable', type: 'stale-read', summary: 'stale', ops: [0] }] },
    history: redirected,
    messages: chunkMessageLog(Buffer.from(log)),
  }
  const { story, proofs } = pageData(input)
  expect(story!.rows.at(-1)!.text).toContain('process 0 at n1:')
  expect([proofs[0]!.operations[0]!.node, proofs[0]!.drawing!.lanes]).toEqual(['n1', ['n1, process 0']])
  expect(roundTripOperations(withServers(input).history).facts(0).node).toBe('n1')
})
