import { expect, test } from 'vitest'
import { WholeNames } from './whole-names.ts'

const request = (path, body, length = body.length) =>
  Buffer.from(`POST ${path} HTTP/1.1\r\nContent-Length: ${length}\r\n\r\n${body}`)

test('a head whose body is late gets the words of its kind, unless only bodies tell the kinds apart', () => {
  const names = new WholeNames()
  const nameLateBody = (link, path) => names.complete(link, request(path, '', 12), 'head')
  names.complete('a b', request('/rpc/7', 'pay'), 'head pay')
  expect([nameLateBody('a b', '/rpc/81'), nameLateBody('a c', '/rpc/7'), nameLateBody('a b', '/other')]).toEqual([
    'head pay',
    'head',
    'head',
  ])
  expect(names.complete('a b', request('/rpc/8', 'refund'), 'head refund')).toBe('head refund')
  expect(nameLateBody('a b', '/rpc/9')).toBe('head')
})
