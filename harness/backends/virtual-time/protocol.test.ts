import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { COMMANDS, EVENTS, encodeMessage, type Fields, type Message, MessageReader, QUERIES } from './protocol.ts'

const formatFields = (fields: Fields): string =>
  Object.entries(fields)
    .map(([name, type]) => `${type.toUpperCase()}(${name.replace(/[A-Z]/g, '_$&').toLowerCase()})`)
    .join(' ')

const formatRows = (macro: string, table: Record<string, Fields | readonly Fields[]>) =>
  Object.entries(table).map(([name, fields]) => `${macro}(${name}, ${[fields].flat().map(formatFields).join(', ')})`)

test('schism and the supervisor list the same messages, with the same fields in the same order', () => {
  const rowsInC = readFileSync(join(import.meta.dirname, 'supervisor/protocol/protocol.def'), 'utf8')
    .replace(/\/\*.*?\*\//gs, '')
    .split(/\r?\n/)
    .filter((line) => line !== '')
  const rows = [...formatRows('COMMAND', COMMANDS), ...formatRows('QUESTION', QUERIES), ...formatRows('EVENT', EVENTS)]
  expect(rows.toSorted()).toEqual(rowsInC.toSorted())
})

test('a command has its fields in the order of the table, and counts text in bytes', () => {
  const values = { isSpare: true, env: [], argv: ['a', ''], folder: '/ü', node: 2, id: 1 }
  expect(`${Buffer.concat(encodeMessage('start', values))}`).toBe('start 1 2 3 3 0 1\n/üa\0\0')
})

test('messages are the same wherever the pipe splits them', () => {
  const bytes = Buffer.from('output 5 1 2 3\na\nbread_link 6 1 7 0\nstuck 7 1 2\nü')
  for (let size = 1; size <= bytes.length; size++) {
    const messages: Message[] = []
    const reader = new MessageReader((message) => messages.push(message))
    for (let at = 0; at < bytes.length; at += size) reader.receive(bytes.subarray(at, at + size))
    expect(messages).toEqual([
      { name: 'output', time: 5, values: { tree: 1, fd: 2, bytes: Buffer.from('a\nb') } },
      { name: 'read_link', time: 6, values: { isCut: true, dropped: 7, held: 0 } },
      { name: 'stuck', time: 7, values: { tree: 1, reason: 'ü' } },
    ])
  }
})
