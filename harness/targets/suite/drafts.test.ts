/** Drafts visits from made-up recordings. `cli/init-suite.virtual-time.docker.test.ts` also runs them. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { toExchange } from '../har/read.ts'
import { SecretVariables } from '../har/secrets.ts'
import { Drafter } from './drafts.ts'
import { Suite } from './suite.ts'
import { VISITS_INDEX, VisitFiles } from './visit-files.ts'

type Headers = Readonly<Record<string, string>>
type Call = readonly [line: string, body?: unknown, answer?: unknown, sent?: Headers, received?: Headers]

const SITE = 'http://api:3000'
const toPairs = (headers: Headers = {}) => Object.entries(headers).map(([name, value]) => ({ name, value }))
const toContent = (value: unknown, type: string) =>
  typeof value === 'string'
    ? { mimeType: type, text: value }
    : { mimeType: 'application/json', text: JSON.stringify(value) ?? '' }

/** A line may end with a status. */
const openSuite = (calls: readonly Call[]): Suite =>
  new Suite(
    calls.map(([line, body, answer, sent, received]) => {
      const [method = '', path = '', status = '200'] = line.split(' ')
      const postData = { ...toContent(body, 'application/x-www-form-urlencoded'), params: [] }
      const content = { ...toContent(answer, 'text/html'), encoding: '' }
      const request = { method, url: new URL(path, SITE).href, headers: toPairs(sent), postData }
      return toExchange({ request, response: { status: Number(status), headers: toPairs(received), content } })
    }),
    SITE,
  )

const draft = (calls: readonly Call[], route: string): readonly string[] => {
  const drafter = new Drafter(openSuite(calls), new SecretVariables())
  const drafts = drafter.list(route)
  if (typeof drafts === 'string') return [drafts]
  return drafts.map((one) =>
    drafter
      .format(one)
      .text.replace(/^.*?export default \{\n/s, '')
      .replaceAll(/\s+/g, ' '),
  )
}

const listNames = (code: string): string =>
  code.match(/\b(visit|reads)(?=:)|\b(get|post|put|patch|delete)[A-Z]\w*(?=: \(|\(app)/g)!.join(' ')

/** One test of an API: a user signs up, creates a team, and lets it pay and ship. */
const testTeam = (n: number, id = n): readonly Call[] => {
  const user = { email: `user${n}@example.test`, password: `hidden-${n}-word` }
  const headers = { authorization: `Bearer hidden${n}token` }
  return [
    ['POST /users 201', user, { id: 9 }],
    ['POST /login', user, { token: `hidden${n}token` }],
    ['POST /teams 201', { name: `team ${n}` }, { id }, headers],
    [`POST /teams/${id}/pay`, undefined, {}, headers],
    [`POST /teams/${id}/ship`, undefined, {}, headers],
    [`GET /teams/${id}`, undefined, { id, name: `team ${n}`, state: 'shipped' }, headers],
    ['GET /version', undefined, { version: 3 }],
  ]
}

test('hundreds of tests that run side by side give one short visit for a route, with its login in the setup', () => {
  const pairs = Array.from({ length: 150 }, (_, nth) => [testTeam(2 * nth + 1), testTeam(2 * nth + 2)] as const)
  const calls = pairs.flatMap(([one, other]) => one.flatMap((call, nth) => [call, other[nth]!]))
  expect([...openSuite(calls).routes.keys()].join()).toBe(
    'POST /users,POST /login,POST /teams,POST /teams/:id/pay,POST /teams/:id/ship',
  )
  const [least = '', withVariable, prepared = ''] = draft(calls, 'POST /teams/:id/ship')
  expect(least).toContain(
    "async setup(app) { await app.post('/users', { email: 'user1@example.test', password: 'Made-up-word-1!' }) " +
      "const postLogin = await app.post('/login', { email: 'user1@example.test', password: 'Made-up-word-1!' }) return { postLogin } }",
  )
  expect(least).toMatch(
    /app.post\(`\/teams\/\$\{postTeams.id\}\/ship`, undefined, \{ authorization: `Bearer \$\{app.setup.postLogin.token\}`/,
  )
  expect(withVariable).toContain("password: secret('VISIT_PASSWORD')")
  expect(listNames(least)).toMatch(/^visit postTeams postTeamsShip reads getTeams/)
  expect(listNames(prepared)).toMatch(/^visit postTeams postTeamsPay postTeamsShip reads/)
  expect(draft(calls, 'POST /teams/:id/ship').join()).not.toContain('hidden')
})

test('if tests reset the data, an ID comes from its latest creation', () => {
  const [code] = draft([...testTeam(1).slice(0, 3), ...testTeam(2, 1)], 'POST /teams/:id/pay')
  expect(code).toContain('team 2')
  expect(code).not.toMatch(/team 1|user1/)
})

test('a user of basic authentication signs up in the setup, with a password that is made up', () => {
  const headers = { authorization: `Basic ${btoa('ada:hidden-word')}` }
  const calls: readonly Call[] = [
    ['POST /accounts', { id: 'ada', password: 'hidden-word' }],
    ['POST /notes', { text: 'hello' }, {}, headers],
    ['GET /notes', undefined, ['hello'], headers],
  ]
  expect(draft(calls, 'POST /notes')[0]).toMatch(
    /setup.*password: 'Made-up-word-1!'.*visit.*basicAuth\('ada', 'Made-up-word-1!'\)/,
  )
})

test('a route without a visit has a reason', () => {
  const calls: readonly Call[] = [...testTeam(1).slice(0, 2), ['DELETE /admin 403'], ['POST /ping']]
  expect(['POST /login', 'DELETE /admin', 'POST /ping'].flatMap((route) => draft(calls, route))).toEqual([
    expect.stringContaining('it is a login'),
    expect.stringContaining('never succeeded in the suite (403)'),
    expect.stringContaining('no read'),
  ])
})

test('a write that replaces a value follows the one that has set it, and a read that may cache it', () => {
  const calls = [5, 7].flatMap((price): Call[] => [
    ['PUT /products/1', { price }],
    ['GET /products/1', undefined, { price }],
  ])
  expect(listNames(draft(calls, 'PUT /products/:id')[0]!)).toBe(
    'visit putProducts getProducts putProducts2 reads getProducts2',
  )
})

test('each user of a browser keeps the cookies of one login, and a form loads its token', () => {
  const logIn = (name: string): readonly Call[] => [
    [
      'GET /login',
      undefined,
      `<input name="csrf" value="hidden${name}1">`,
      {},
      { 'set-cookie': `sid=${name}-1; Path=/` },
    ],
    [
      'POST /login 302',
      `csrf=hidden${name}1&user=${name}&password=hidden`,
      '',
      { cookie: `sid=${name}-1` },
      { 'set-cookie': `sid=${name}-2`, location: '/' },
    ],
  ]
  const [code] = draft(
    [
      ...logIn('ada'),
      ...logIn('bob'),
      [
        'POST /notes 302',
        'text=hello',
        '',
        { cookie: 'sid=ada-2' },
        { location: '/notes/4', 'set-cookie': 'sid=ada-3' },
      ],
      ['POST /notes/4/likes 302', 'up=1', '', { cookie: 'sid=bob-2' }, { location: '/notes/4' }],
      ['GET /notes/4', undefined, '<p>hello</p>', { cookie: 'sid=bob-2' }],
    ],
    'POST /notes/:id/likes',
  )
  expect(code).toMatch(
    /const page2 = await app.as\('user2'\).get\('\/login'\) await app.as\('user2'\).post\('\/login', .*csrf: page2.match/,
  )
  expect(code).toMatch(
    /postNotes: \(app\) => app.as\('user1'\).*postNotesLikes: .*app.as\('user2'\).post\(`\/notes\/\$\{postNotes.location/,
  )
  expect(code).toContain("readPage(app.as('user2')")
  expect(code).not.toContain('hidden')
})

test('routes are told apart by their fixed parts, their service, and their field of GraphQL', () => {
  const mutate = (field: string): Call => [
    'POST /graphql',
    { query: `mutation M($a: Int) { it: ${field}(a: $a) { id } }` },
  ]
  const calls: readonly Call[] = [
    ['POST /api/v2/users', { username: 'users' }, { slug: 'ada' }],
    ['POST /api/v2/profiles/ada/follow/'],
    ['POST /api/v2/profiles/nobody/follow 404'],
    ['POST /oauth2/revoke'],
    ...['apple', 'pear', 'plum'].map((key): Call => [`PUT /store/${key}`, { value: 1 }]),
    ['DELETE /store/pear'],
    ['POST http://mail:8025/clear'],
    ...['like', 'share'].map(mutate),
    ['POST /graphql', { query: '{ likes }' }, { data: { likes: 1 } }],
  ]
  expect([...openSuite(calls).routes.keys()]).toEqual([
    ...[
      'POST /api/v2/users',
      'POST /api/v2/profiles/:id/follow',
      'POST /oauth2/revoke',
      'PUT /store/:id',
      'DELETE /store/:id',
    ],
    ...['POST mail:8025/clear', 'POST /graphql like', 'POST /graphql share'],
  ])
  expect(draft(calls, 'POST /graphql share')[0]).toMatch(/postGraphqlShare: .*\.then\(throwErrors\), \}, reads/)
})

test('a recorded text stays a text, and a random key or ID is made anew', async () => {
  const [text, id, key] = [`'\`\${a}\\\n*/\u2028`, crypto.randomUUID(), crypto.randomUUID()].map(String)
  const calls: readonly Call[] = [
    [`PUT /notes/${id}`, { [text!]: text }, {}, { 'idempotency-key': key! }],
    [`GET /notes/${id}`, undefined, { text }],
  ]
  const drafter = new Drafter(openSuite(calls), new SecretVariables())
  const { text: code } = drafter.format(Object(drafter.list('PUT /notes/:id'))[0])
  const { visit, reads } = new Function(code.replace('export default', 'return'))()
  const app = { put: (...all: unknown[]) => all, get: (path: string) => path }
  const [path, body, headers] = visit.putNotes(app)
  expect([body, reads.getNotes(app)]).toEqual([{ [text!]: text }, path])
  expect(`${path} ${headers['idempotency-key']}`).toMatch(/^\/notes\/0[-\d]{35} 0[-\d]{35}$/)
})

test('new visits are added beside the old ones, and a dropped route stays known', () => {
  const folder = createTestFolder()
  const files = new VisitFiles(folder)
  const visit = { stem: 'postA', text: "secret('VISIT_PASSWORD')", routes: ['POST /a', 'POST /a/:id/b'] }
  files.add([visit])
  const index = join(folder, VISITS_INDEX)
  writeFileSync(index, readFileSync(index, 'utf8').replace('\nexport', '\n// export').trimEnd())
  expect(files.add([{ ...visit, stem: 'posta', routes: ['POST /A'] }])).toEqual(['posta2'])
  expect(Object.fromEntries(files.readRoutes())).toEqual({ 'POST /a': false, 'POST /a/:id/b': false, 'POST /A': true })
  expect(files.readVariables()).toEqual(['VISIT_PASSWORD'])
})
