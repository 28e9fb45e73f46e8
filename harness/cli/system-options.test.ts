/** An unusable user-defined system gives exit code 254 and a one-line error that says where the problem is. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const folder = createTestFolder()

const schism = commandIn({ cwd: folder })

writeFileSync(join(folder, 'compose.yml'), 'services:\n  redis: {image: redis, ports: ["6379"]}\n  web: {image: web}\n')
writeFileSync(join(folder, 'bad.yml'), 'services:\n  redis:\n    image: "redis\n')
writeFileSync(join(folder, 'broken.ts'), 'export default {\n')

const of = (compose: string, service: string, client: string): string[] => [
  'test',
  '--compose',
  compose,
  '--service',
  service,
  '--client',
  client,
]

describe('a user-defined system is rejected with a one-line error for', () => {
  test.each<[string, string[], RegExp]>([
    [
      'an unknown service',
      of('compose.yml', 'rediss', 'redis'),
      /^schism: compose\.yml: no service matches "rediss"; did you mean "redis"\?$/,
    ],
    [
      'a service without ports',
      of('compose.yml', 'web', 'http'),
      /^schism: compose\.yml:3:3: services\.web: no port for the clients: .* --port 8080$/,
    ],
    [
      'a missing file of variables',
      [...of('compose.yml', 'redis', 'redis'), '--env-file', 'missing.env'],
      /^schism: .*missing\.env/,
    ],
    ['YAML that is none', of('bad.yml', 'redis', 'redis'), /^schism: bad\.yml:4:1: Missing closing "quote$/],
    ['a program with a mistake', ['test', './broken.ts'], /^schism: broken\.ts:2:1: Expected /],
    ['none at all', ['test', '--faults', 'kill'], /^schism: expected a test file .*, a system from "schism list", /],
  ])('%s', async (_, args, message) => {
    const { exitCode, stderr, stdout } = await schism(...args)
    expect(stderr.split('\n')).toHaveLength(1)
    expect(stderr).toMatch(message)
    expect(stdout).toBe('')
    expect(exitCode).toBe(254)
  })
})

describe('conflicting or incomplete system options', () => {
  test.each([
    ['--client redis', /--client: only works with --compose or --hosts$/],
    ['--program node a.js', /in quotes: --program 'node a\.js'$/],
    ['--program go run .', /put that command in quotes$/],
    ['etcd --compose a.yml', /cannot be combined with the system etcd$/],
    ['--compose a.yml --service a', /--compose a\.yml: expected --client and one of .*http/],
    ['--compose a.yml --service a --client redis --port 0', /--port 0: expected/],
    ['--compose a.yml --service a --client redis --name A/B', /--name A\/B: expected/],
  ])('are rejected: %s', async (words, message) => {
    expect(await schism('test', ...words.split(' '))).toMatchObject({
      exitCode: 254,
      stderr: expect.stringMatching(message),
    })
  })

  test('--service takes a comma-separated list, and may be repeated', async () => {
    writeFileSync(join(folder, 'two.yml'), 'services:\n  a: {image: a}\n  b: {image: a}\n')
    const start = 'test --compose two.yml --client redis --service'.split(' ')
    for (const services of [['a,b,c*'], ['a', '--service', 'c*']])
      expect((await schism(...start, ...services)).stderr).toMatch(/c\*/)
  })
})

test('a valid compose file fails only for lack of an engine, and its ignored settings are listed', async () => {
  writeFileSync(join(folder, 'extra.yml'), 'services:\n  redis: {image: redis, ports: ["6379"], privileged: true}\n')
  const { exitCode, stderr } = await schism(...of('extra.yml', 'redis', 'redis'))
  expect(stderr).toMatch(/extra\.yml: service redis: privileged is ignored: /)
  expect(stderr).toMatch(/schism: .*[Ee]ngine/)
  expect(exitCode).toBe(253)
})

test('init never overwrites files', async () => {
  const first = await schism('init', 'compose')
  expect(first.exitCode).toBe(0)
  writeFileSync(join(folder, 'Dockerfile'), 'mine')
  const before = readdirSync(folder)
  const again = await schism('init', 'stdio')
  expect(again.stderr).toBe(
    'schism: already in this folder: .dockerignore, Dockerfile, docker-compose.yml; nothing was written',
  )
  expect(again.exitCode).toBe(254)
  expect(readdirSync(folder)).toEqual(before)
})
