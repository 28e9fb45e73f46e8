/** Runs the code that `init --har` writes against an application whose IDs and tokens differ from the recorded ones. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { readArchive } from './read.ts'
import { writeVisit } from './write.ts'

type Entry = readonly [request: string, body: unknown, answer: unknown, headers?: Record<string, string>]

const toContent = (value: unknown, type: string) =>
  typeof value === 'string'
    ? { mimeType: type, text: value }
    : { mimeType: 'application/json', text: JSON.stringify(value) }

const read = (text: string) => readArchive(join(createTestFolder({ 'a.har': text }), 'a.har'))

const write = (recorded: readonly Entry[]) => {
  const entries = recorded.map(([line, body, answer, headers = {}]) => ({
    request: {
      method: line.split(' ')[0],
      url: new URL(line.split(' ')[1]!, 'http://localhost:3000').href,
      headers: Object.entries(headers).map(([name, value]) => ({ name, value })),
      postData: toContent(body, 'application/x-www-form-urlencoded'),
    },
    response: { status: 200, content: toContent(answer, 'text/html') },
  }))
  return writeVisit(read(JSON.stringify({ log: { entries } })))
}

/** Records a session with one set of values, and expects that the code sends the same session with the other. */
const expectReplay = async (session: (n: number) => readonly Entry[]) => {
  const { helpers, fields } = write(session(1))
  const waiting = [...session(2)]
  const send =
    (method: string) =>
    async (path: string, body: unknown, headers = {}) => {
      const [line, wanted, answer, { cookie: _, ...own } = {}] = waiting.shift()!
      expect([`${method} ${path}`, body instanceof URLSearchParams ? `${body}` : body, headers]).toEqual([
        line,
        wanted,
        own,
      ])
      return answer
    }
  const get = (path: string, headers: object) => send('GET')(path, undefined, headers)
  const app = { get, post: send('POST'), cookie: (name: string) => `${name}-value-2` }
  const { visit, reads } = new Function('process', `${helpers}return {${fields}}`)({
    env: { VISIT_PASSWORD: 'hunter2' },
  })
  const results: Record<string, unknown> = {}
  for (const name in visit) results[name] = await visit[name](app, results)
  for (const name in reads) if (waiting.length > 0) await reads[name](app, results)
  expect(waiting).toEqual([])
  expect(fields).not.toMatch(/hunter|value-1/)
}

test('IDs and a token of an API go from step to step, and equal numbers do not mix', () =>
  expectReplay((n) => {
    const headers = { authorization: `Bearer token-value-${n}` }
    return [
      ['POST /login', { user: 'ada', password: `hunter${n}` }, { session: { jwt: `token-value-${n}` } }],
      ['POST /teams', { name: "it's `red` \\", size: 1 }, { id: n }, headers],
      ['POST /users', { name: 'bob' }, { id: n * n }, headers],
      [`POST /teams/${n}/members`, { userId: n * n }, {}, headers],
      [`GET /teams/${n}?page=1`, undefined, {}, headers],
    ]
  }))

test('a form gets its token from its page, a header from a cookie, and a path from a redirect', () =>
  expectReplay((n) => [
    ['GET /new', undefined, `<input name="_csrf" type="hidden" value="form-value-${n}">`],
    ['POST /notes', `_csrf=form-value-${n}&tag=a&tag=b`, { location: `/notes/${n}` }],
    ['GET /new', undefined, ''],
    [`POST /notes/${n}/pin`, {}, {}, { cookie: `a=b; xsrf=xsrf-value-${n}`, 'x-xsrf-token': `xsrf-value-${n}` }],
  ]))

const editNewest = (n: number): readonly Entry[] => [
  ['POST /notes', 'title=a', { location: '/notes' }],
  ['GET /notes', undefined, [1, 5 * n, 3].map((id) => `<a href="/note/${id}/edit">`).join('')],
  [`GET /note/${5 * n}/edit`, undefined, `<form action="/note/${5 * n}/update">`],
  [`POST /note/${5 * n}/update`, 'title=b', {}],
]

test('the newest link of a list gives an ID, and a form is no read', async () => {
  await expectReplay(editNewest)
  expect(write(editNewest(1)).fields.match(/readPage\(.*\)/g)).toEqual(["readPage(app, '/notes')"])
})

test('a secret of unknown origin becomes a variable, and another site is left out', () => {
  const { fields, variables } = write([
    ['POST /a?api_key=hidden', { again: 'hidden too', password: 'hidden too' }, {}, { 'x-thing': 'hidden-123456' }],
    ['POST http://tracker.test/hidden', {}, {}],
  ])
  expect([fields.includes('hidden'), variables.length]).toEqual([false, 3])
})

test.each([
  { newPass: 'hidden' },
  { key: 'sk_live_hidden' },
  { url: 'postgres://u:hidden@db' },
  { name: 'password', value: 'hidden' },
  { query: 'mutation { login(password: "hidden") }' },
  { note: 'it is hidden!', pwd: 'hidden' },
  'data={"passphrase":"hidden"}',
  '{"totp":"hidden"}',
])('the code does not have the secret of %j', (body) =>
  expect(write([['POST /a', body, {}]]).fields).not.toContain('hidden'),
)

test.each([
  ['<html>', 'found no valid JSON'],
  ['{"log":{"entries":[{}]}}', 'log.entries.0.request'],
  ['{"log":{"entries":[]}}', 'found no successful write'],
])('%s is refused', (text, message) => expect(() => read(text)).toThrow(message))
