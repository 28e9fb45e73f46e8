import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { readHistoryFrom } from './read.ts'

const jsonLine = (type: string): string => `{"type":"${type}","process":0,"f":"write","value":"Müller"}\n`
const JSONL = jsonLine('invoke') + jsonLine('ok')
const EDN = '{:type :invoke :process 0 :f :write :value "Müller"}\n'

test.each([
  ['JSON lines in Latin-1', Buffer.from(JSONL, 'latin1'), 1],
  ['a JSON array in Latin-1', Buffer.from(`[\n${jsonLine('invoke')}]`, 'latin1'), 2],
  ['EDN in Latin-1', Buffer.from(EDN, 'latin1'), 1],
  ['UTF-16', Buffer.from(`\ufeff${JSONL}`, 'utf16le'), 1],
  ['gzip', gzipSync(JSONL), 1],
  ['a late line in Latin-1', Buffer.concat([Buffer.from(JSONL.repeat(1000)), Buffer.from(JSONL, 'latin1')]), 2001],
])('%s is refused with its line and the cause', (_, bytes, line) => {
  expect(() => readHistoryFrom(bytes, 'h')).toThrow(`h:${line}: found bytes that are not UTF-8`)
})

test('a character may lie across two chunks, after a byte order mark', () => {
  for (const padding of ['', 'x', 'xx']) {
    const value = padding + '€'.repeat(30_000)
    const { history } = readHistoryFrom(`\ufeff${JSONL.replaceAll('Müller', value)}`, 'h')
    expect(history.length).toBe(2)
  }
})

test.each([
  ['JSON lines', JSONL + jsonLine('invoke'), 2],
  ['EDN', EDN + EDN.replace('invoke', 'ok') + EDN, 2],
])('%s that a kill has cut inside a character keeps its whole events', (_, text, events) => {
  const bytes = Buffer.from(text)
  const { history, notes } = readHistoryFrom(bytes.subarray(0, bytes.lastIndexOf('ü') + 1), 'h')
  expect(history.length).toBe(events)
  expect(notes.join()).toContain('cut off')
})
