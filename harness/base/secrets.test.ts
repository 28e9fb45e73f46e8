/** Which texts are secrets, and how they are masked and replaced. `cli/secrets.test.ts` tests whole commands. */
import { readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { hidePassword } from '../executor/queue/redis.ts'
import type { Protocol } from '../plugin/protocol.ts'
import { sanitizeLogs } from '../run/clean-records.ts'
import { resolveSystem } from '../targets/resolve.ts'
import type { Catalog } from './catalog.ts'
import { sanitizeText } from './foreign-text.ts'
import { MalformedAnswer } from './malformed-answer.ts'
import { hideSecrets, hideVariables, revealSecrets } from './secret-references.ts'
import {
  addGivenVariables,
  addSecret,
  addSecretVariables,
  addShellVariables,
  findSecretInWords,
  forgetSecrets,
  maskSecrets,
  maskVariables,
  unmaskVariables,
} from './secrets.ts'

const folder = createTestFolder()

afterEach(forgetSecrets)

test('a variable is masked if its name suggests a secret, or if its value contains a password', () => {
  const secret = ['PGPASSWORD', 'MYSQL_PWD', 'API_KEY', 'GH_TOKEN', 'SCHISM_QUEUE_SECRET']
  const plain = ['PWD', 'OLDPWD', 'PASSWORD_FILE', 'SSH_AUTH_SOCK', 'KEYSPACE']
  const names = [...secret, ...plain]
  addSecretVariables(Object.fromEntries(names.map((name) => [name, `<${name}-value>`])))
  expect(names.filter((name) => maskSecrets(`<${name}-value>`) === `{env:${name}}`)).toEqual(secret)
  addSecretVariables({ DATABASE_URL: 'postgres://app:in%2Fa%2Furl@db/app' })
  expect(maskSecrets('app in/a/url db')).toBe('app {env:DATABASE_URL:password:decoded} db')
})

test('a secret is masked however it is escaped, also when colours interrupt it', () => {
  const secret = 'a"b\\c d/(é*'
  addSecret(secret)
  const printed = [JSON.stringify(secret), encodeURIComponent(secret), 'a"b\\c\x1b[1m d/(é*']
  expect(printed.map(sanitizeText)).toEqual(['"***"', '***', '***'])
})

test('a common password such as postgres or 123456 is not masked in commands or numbers', () => {
  for (const value of ['test', 'postgres', '123456']) addSecret(value)
  const text = 'schism test --client postgres --seed 91234567'
  expect(maskSecrets(text)).toBe(text)
})

test('a shortened answer shows no part of a secret', () => {
  addSecret('canary-in-an-answer')
  const answer = `${'x'.repeat(70)}canary-in-an-answer${'x'.repeat(200)}`
  expect(new MalformedAnswer(answer, 'a number').message).not.toContain('canary')
})

test.each([
  'client postgres://app:pw1@db/app',
  'client redis://pw1@db',
  'client amqp://app:pw1@x/y@db',
  'PGPASSWORD=pw1 psql',
  "client --password 'pw1 x' -v",
  'client --db-password="pw1 x"',
  '/prefix?token=pw1&a=b',
])('%s is stored without its password, and can be restored', (text) => {
  const hidden = hideSecrets(text)
  expect(hidden).not.toContain('pw1')
  expect(hideSecrets(hidden)).toBe(hidden)
  expect(revealSecrets(hidden)).toBe(text)
})

test.each(['ssh admin@{host} true', 'PGPASSWORD="$P" psql', 'node --bypass x.js --no-password -v'])(
  '%s is stored as it is',
  (text) => expect(hideSecrets(text)).toBe(text),
)

test('a run stores the value of a variable only if it is a plain setting', () => {
  const plain = { AOF: 'yes', TAG: '7.2.10-alpine', UID: '1000' }
  const stored = hideVariables({ ...plain, DB_PASS: 'x', ANYTHING: 'canary-7341' })
  expect(stored).toEqual({ ...plain, DB_PASS: null, ANYTHING: null })
})

test('every secret of a compose project is masked', async () => {
  const files = {
    '.env': 'FROM_DOTENV=canary-1\nUNUSED_TOKEN=canary-2\nTAG=3f2a9c1d77e0\nHOST=orders-service-primary',
    'service.env': 'API_KEY=canary-3\nHOOK=http://chat/hooks/c4nary8Xq2',
    'key.pem': 'canary-4\ncanary-5\n',
    'compose.yml': `
      services:
        a:
          image: shop:$TAG
          hostname: $HOST
          command: redis-server --requirepass canary-6
          env_file: service.env
          environment: { REDIS_PASSWORD: $FROM_DOTENV, URL: "amqp://a:canary-7@b", DB_PASS: $SHORT, A: $GIVEN }
          secrets: [key]
      secrets: { key: { file: key.pem } }`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  // The real protocols take seconds to load.
  const redis: Protocol = { summary: '', port: 1, clients: {}, ready: async () => {} }
  const catalog = {
    protocols: new Map([['redis', redis]]),
    workloads: new Map(),
    systems: new Map(),
  }
  const { spec } = await resolveSystem(
    { compose: ['compose.yml'], services: ['a'], client: 'redis' },
    { catalog: catalog as unknown as Catalog, folder, variables: { SHORT: 'ab1', GIVEN: 'w9canary7Zp' } },
  )
  expect(spec.variables).toEqual({ SHORT: null, GIVEN: null })
  const printed = [1, 2, 3, 4, 5, 6, 7].map((nth) => `canary-${nth}`)
  const names = ['REDIS_PASSWORD', 'UNUSED_TOKEN', 'API_KEY', '', '', '', 'URL:password']
  expect(printed.map(maskSecrets)).toEqual(names.map((name) => (name ? `{env:${name}}` : '***')))
  const open = 'shop:3f2a9c1d77e0 for orders-service-primary'
  expect(maskSecrets(`${open} /hooks/c4nary8Xq2 w9canary7Zp`)).toBe(`${open} {env:HOOK:path} {env:GIVEN}`)
})

test.each(['redis://pw1@h', 'redis://:pw1@h', 'redis://u:a@pw1@h', ':pw1@h', 'redis://h?password=pw1'])(
  'the address %s of a queue is shown without its password',
  (address) => expect(hidePassword(address)).not.toContain('pw1'),
)

test('cleaning a log removes secrets and escapes, even across chunks, and keeps all other bytes', async () => {
  addSecret('canary-ü-log')
  const logs = createTestFolder()
  const filler = Buffer.alloc(2 ** 20 - 5, 'x')
  const other = Buffer.concat([Buffer.from('\tÛ…\r\n'), Buffer.from([0xff, 0x9b])])
  const write = (...parts: readonly (string | Buffer)[]) => Buffer.concat(parts.map((part) => Buffer.from(part)))
  const escapes = '\x1b]0;title\x07\x1b[31mred\x1b[0m\b\u009b'
  writeFileSync(join(logs, 'a.log'), write(filler, 'canary-ü-log', other, filler, escapes))
  writeFileSync(join(logs, 'b.log'), write(filler, other, filler))
  await sanitizeLogs(logs)
  expect(readFileSync(join(logs, 'a.log')).equals(write(filler, '***', other, filler, 'red?'))).toBe(true)
  expect(readFileSync(join(logs, 'b.log')).equals(write(filler, other, filler))).toBe(true)
})

test.each([
  'sk_test_4eC39HqLyjWDarjt',
  'correct horse battery staple',
  'aé"b&c d/e+f=long-enough',
  '0b9e6f0a-1c2d-4e5f-8a9b-0c1d2e3f4a5b',
  '/Zx81Kq0pLm+4Rt6Yh2w==',
  'https://hooks.example.test/services/T01/Xq7Lm2Zp9Rw4?room=Kd83Jf02Ms',
])('the value %s is masked under any name, in any encoding', (value) => {
  addGivenVariables({ THING: value })
  const json = JSON.stringify(value).slice(1, -1)
  const form = new URLSearchParams({ a: value }).toString().slice(2)
  const php = json.replaceAll('/', '\\/').replace('é', '\\u00e9')
  for (const text of [value, json, php, form, encodeURIComponent(value), Buffer.from(value).toString('base64')])
    expect(maskSecrets(text)).toMatch(/^\{env:THING[:\w]*\}$/)
  expect(maskSecrets(maskSecrets(value))).toBe('{env:THING}')
})

test.each([
  `${tmpdir()}/test-a8Xk2Lp0/bin:/usr/bin`,
  '/app/data/orders.sqlite',
  'ghcr.io/acme/shop:3f2a9c1d77e0',
  'http://billing-service:3000',
  'snapshot-isolation',
  'Europe/Berlin',
])('the value %s stays readable', (value) => {
  addGivenVariables({ THING: value })
  expect(maskSecrets(value)).toBe(value)
})

test('a key in the shell is masked and stored by its name, but a title or a commit is not', () => {
  const shell = { STRIPE_SK: 'q8Zr2LmX0pW4', TITLE: 'the nightly fault tests', GITHUB_SHA: '3f2a9c1d77e0ab' }
  Object.assign(process.env, shell)
  addShellVariables(shell)
  const text = Object.values(shell).join(', ')
  const hidden = '{env:STRIPE_SK}, the nightly fault tests, 3f2a9c1d77e0ab'
  expect([maskSecrets(text), hideSecrets(text)]).toEqual([hidden, hidden])
})

test('the words of a request end before a secret, and keep the ordinary words of an address', () => {
  addGivenVariables({ HOOK: 'http://chat/services/qWxZrTyUpLmN', PHRASE: 'correct horse battery staple' })
  const cut = (words: string): string => words.slice(0, findSecretInWords(words)).trimEnd()
  expect(cut('POST services qWxZrTyUpLmN HTTP')).toBe('POST services')
  expect(cut('AUTH correct horse battery staple')).toBe('AUTH')
  expect(cut('GET Bearer aBcDeFgHiJkL Host')).toBe('GET Bearer')
  expect(cut('POST services horse Host chat')).toBe('POST services horse Host chat')
})

test('a plan gets back the value of a variable, but never one with a secret name', () => {
  addGivenVariables({ TENANT: 'tenant-7f3a9c21', DB_PASSWORD: 'canary-7341' })
  expect(maskVariables('for tenant-7f3a9c21')).toBe('for {env:TENANT}')
  expect(unmaskVariables('{env:TENANT} {env:DB_PASSWORD}')).toBe('tenant-7f3a9c21 {env:DB_PASSWORD}')
})

test('a log grows by a mask that is longer than its secret, and loses the token that another log names', async () => {
  addGivenVariables({ A_VARIABLE_WITH_A_LONG_NAME: 'q8Zr2LmX' })
  const logs = createTestFolder({
    'a.log': `${'q8Zr2LmX\n'.repeat(250_000)}for k3Jd92Lq0x`,
    'b.log': 'sent {"token":"k3Jd92Lq0x"}, token=17',
  })
  await sanitizeLogs(logs)
  const expected = `${'{env:A_VARIABLE_WITH_A_LONG_NAME}\n'.repeat(250_000)}for ***`
  expect(readFileSync(join(logs, 'a.log'), 'utf8') === expected).toBe(true)
  expect(readFileSync(join(logs, 'b.log'), 'utf8')).toBe('sent {"token":"***"}, token=17')
})

test.each(['api.chat.example/bot123456:AAHdq7Ta1vGWJxfSeofSAs0K5', `${tmpdir()}/k3Jd92Lq0x7Hq2Zx9`])(
  'the value %s is masked, although it looks like an image or a path',
  (value) => {
    addGivenVariables({ HOOK: value })
    expect(maskSecrets(value)).toBe('{env:HOOK}')
  },
)

test('a quote that is cut inside a secret does not show its beginning', () => {
  addGivenVariables({ UPSTREAM_API_KEY: 'h7Hq2Zx9Lw4Rt6aaaaBBBB1111', HOOK: 'http://chat/services/qWx7rTy2pLmN' })
  expect(
    ['401 for h7Hq2Zx9Lw4Rt6', "'h7Hq2Zx9Lw4R…' is no message", 'GET http://chat/services'].map(sanitizeText),
  ).toEqual(['401 for {env:UPSTREAM_API_KEY}', "'{env:UPSTREAM_API_KEY}…' is no message", 'GET http://chat/services'])
})
