/** Hunts a visit of a small application on PostgreSQL, which pays through an outside host. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { installShop, runInShop, SCHISM } from '../../../testing/shop.ts'

const folder = createTestFolder()

const SERVER = `
import { randomUUID } from 'node:crypto'
import { lookup } from 'node:dns'
import { createServer } from 'node:http'
import { request } from 'node:https'
import pg from 'pg'

const { BUGS } = process.env
const db = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres' }).on('error', () => {})
const query = async (sql) => (await db.query(sql)).rows
await query('CREATE TABLE IF NOT EXISTS teams (id serial, made time DEFAULT now(), name text ' + (BUGS === 'race' ? ')' : 'UNIQUE)'))
lookup('statistics.test', () => {})

const charge = (key) => new Promise((resolve, reject) =>
  request('https://pay.test/charges', { method: 'POST', headers: { key } }, resolve).on('error', reject).end(),
).then(({ statusCode }) => {
  if (statusCode !== 200 && BUGS !== 'no-status') throw new Error('refused')
})

const routes = {
  'GET /teams': async () => [200, await query('SELECT * FROM teams')],
  async 'POST /teams'() {
    if ((await query('SELECT name FROM teams')).length > 0) return [422]
    return [201, await query("INSERT INTO teams (name) VALUES ('red') RETURNING id")]
  },
  async 'POST /pay'({ cookie }) {
    if (cookie !== 'user=ada') return [401]
    const key = randomUUID()
    if (BUGS === 'no-status') setTimeout(() => charge(key), 5000)
    else await charge(key).catch(() => charge(BUGS === 'new-key' ? randomUUID() : key))
    return [200]
  },
}
createServer(async ({ method, url, headers }, response) => {
  const [status, body] = await routes[method + ' ' + url](headers).catch(() => [500])
  response.writeHead(status, { 'set-cookie': 'user=ada' }).end(JSON.stringify(body))
}).listen(3000)
`

const COMPOSE = `services:
  db:
    extends: { file: compose.yaml, service: db }
  api:
    build: .
    volumes: ["./src:/app/src:ro"]
    command: node src/teams.js
    environment: [BUGS]
    ports: ["3000:3000"]
    depends_on: { db: { condition: service_healthy } }
`

const TEST = `import { atomic, defineTest } from 'schism/test'
export default defineTest({
  compose: 'teams.yaml',
  settle: '6s',
  faults: ['request:delay', 'request:lose-answer'],
  outside: { 'pay.test': () => ({ paid: true }) },
  visit: { create: (app) => app.post('/teams'), pay: (app) => app.post('/pay') },
  reads: {
    teams: (app) => app.get('/teams'),
    charges: (app) => new Set(app.received('pay.test').map(({ headers }) => headers.key)).size,
  },
  invariants: { 'calls are atomic': atomic() },
})`

beforeAll(async () => {
  await installShop(folder)
  for (const [name, text] of Object.entries({ 'src/teams.js': SERVER, 'teams.yaml': COMPOSE, 'teams.js': TEST }))
    writeFileSync(join(folder, name), text)
})

const schism = async (bug: string, words: string): Promise<string> => {
  const { exitCode, stdout, stderr } = await runInShop(folder, bug, `${SCHISM} ${words}`.split(' '))
  return `${exitCode} ${stdout} ${stderr}`.replaceAll(/\s+/g, ' ')
}

const HUNT = 'hunt ./teams.js --level 1 --jobs 1 --shrink-runs 0'
/** A hunt takes half a minute of a processor, which other tests share. */
const options = { timeout: 20 * 60_000 }

test('the correct application passes, and the result names its noise and an unanswered host', options, async () => {
  const output = await schism('none', HUNT)
  expect(output).toMatch(/^0 .*complete up to level 1/)
  expect(output).toContain('"outside": statistics.test')
  expect(output).not.toMatch(/workloads|strategies|situations|leader/)
  const page = readFileSync(join(folder, / hunt (\S+\.html)/.exec(output)![1]!), 'utf8')
  for (const list of ['without faults: made', 'renamed as IDs: id']) expect(page).toContain(list)
})

test('a race is shown as a difference, checked offline, and known to be fixed', options, async () => {
  const difference = /^1 .*let two calls race.*create gets 201 and create gets 422.*teams has 2 items instead of 1/
  expect(await schism('race', `${HUNT} --keep race.json`)).toMatch(difference)
  expect(await schism('none', 'check latest --plug-in teams.js')).toMatch(difference)
  expect(await schism('none', 'replay race.json --system ./teams.js --jobs 1')).toMatch(/^0 .*single faults on create/)
})

test('a lost answer of an outside host shows a retry that pays twice', options, async () => {
  expect(await schism('new-key', HUNT)).toMatch(/^1 .*missing or repeated effect.*charges is 2 instead of 1/)
})

test('an outside host refuses a late request of HTTPS, which shows code that ignores the status', options, async () => {
  const hunt = 'hunt ./teams.js --level 2 --jobs 1 --shrink-runs 0 --faults request:error'
  expect(await schism('no-status', hunt)).toMatch(/^1 .*charges is 0 instead of 1.*gave HTTP 503/)
})
