/** `schism init` in a project with a compose file, and the services that a test file chooses by default. */

import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { buildTopology } from '../run/schedule/topology.ts'
import { commandIn } from '../testing/command.ts'
import { ComposeProject } from './compose/read.ts'
import { listPublishedPorts } from './compose/spec.ts'
import { findComposeFiles } from './first-test.ts'
import { format, web } from './kubernetes/testing/objects.ts'
import { loadSystem } from './resolve.ts'

const COMPOSE = `services:
  store: { image: 'library/postgres:16@sha256:abc' }
  cache: { image: own, command: /usr/bin/redis-server }
  broker: { image: own, expose: [5672] }
  migrate: { image: shop }
  billing: { image: shop, expose: [9000] }
  web: { image: redis-commander, ports: ['8080:80'], depends_on: { migrate: { condition: service_completed_successfully } } }
  worker: { image: shop }
  toolbox: { image: shop, command: sleep infinity }
  debug: { profiles: [debug] }
`

const createProject = (files: Readonly<Record<string, string>>) => {
  const cwd = createTestFolder(files)
  return { cwd, schism: commandIn({ cwd }) }
}

const describeMembers = async (file: string) => {
  const { system } = await loadSystem({ system: file })
  const members = system.members(system.sizes.default)
  const names = (list: typeof members) => list.map(({ name }) => name).toSorted()
  const all = [...members, ...system.helpers!]
  return {
    tested: names(members),
    serving: names(all.filter(({ serves }) => serves)),
    all: names(all),
  }
}

const EXPECTED = {
  tested: ['billing', 'web', 'worker'],
  serving: ['web'],
  all: ['billing', 'broker', 'cache', 'migrate', 'store', 'toolbox', 'web', 'worker'],
}

test('init tells applications from databases, and writes a test that "schism test" finds', async () => {
  const { cwd, schism } = createProject({
    'docker-compose.yml': COMPOSE,
    'docker-compose.override.yml': 'services: {}',
  })
  const { stdout } = await schism('init')
  expect(stdout).toContain('applications, which take faults: billing, web, worker')
  expect(stdout).toContain('databases, whose links take faults: store, cache, broker')
  const file = join(cwd, 'app.schism.js')
  expect(readFileSync(file, 'utf8')).toContain("compose: ['docker-compose.yml', 'docker-compose.override.yml']")
  expect(await describeMembers(file)).toEqual(EXPECTED)
  // It gets as far as the engine, which this test hides.
  expect(await schism('test')).toMatchObject({ exitCode: 253 })
  expect(await schism('init')).toMatchObject({
    exitCode: 254,
    stderr: expect.stringContaining('already in this folder'),
  })
})

test('init gives the git URL as the first step, until the project has schism', async () => {
  const listSteps = async (files: Record<string, string>, ...words: string[]): Promise<readonly string[]> =>
    JSON.parse((await createProject(files).schism('init', ...words, '--json')).stdout).next
  const install = /^npm install --save-dev git\+https:\S+\/schism\.git/
  expect((await listSteps({}, 'system'))[0]).toMatch(install)
  expect((await listSteps({ 'compose.yaml': COMPOSE }))[0]).toMatch(install)
  const installed = { 'compose.yaml': COMPOSE, 'node_modules/schism/package.json': '{}' }
  expect(await listSteps(installed)).toEqual(['npx schism test', 'npx schism hunt'])
})

test('a test without a list of services chooses the same ones', async () => {
  const text =
    "import { defineTest } from 'schism/test'\nexport default defineTest({ compose: 'c.yaml', actions: { a() {} } })"
  const { cwd } = createProject({ 'c.yaml': COMPOSE, 'a.schism.ts': text })
  expect(await describeMembers(join(cwd, 'a.schism.ts'))).toEqual(EXPECTED)
})

test('init refuses a compose file that has only databases, and says how to test those', async () => {
  const { schism } = createProject({ 'compose.yaml': 'services: { db: { image: redis } }' })
  expect(await schism('init')).toMatchObject({
    exitCode: 254,
    stderr: expect.stringContaining('--client NAME'),
  })
})

test('"schism test" does not choose among several tests', async () => {
  const { schism } = createProject({ 'a.schism.ts': '', 'b.schism.js': '' })
  const stderr = expect.stringContaining('found the tests a.schism.ts, b.schism.js')
  expect(await schism('test')).toMatchObject({ exitCode: 254, stderr })
})

test('faults do not choose the links of a service that has ended before the run', async () => {
  const { cwd } = createProject({ 'c.yaml': COMPOSE })
  const userSystem = { compose: [join(cwd, 'c.yaml')], services: ['web'], client: 'http' }
  const { system } = await loadSystem({ system: '', userSystem })
  expect(system.helpers!.map(({ name }) => name)).toEqual(['migrate'])
  expect(buildTopology(system, 1).helpers).toEqual([])
})

test('a project may list its compose files in COMPOSE_FILE', () => {
  const { cwd } = createProject({ '.env': 'COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=a.yaml,b.yaml', 'compose.yaml': '' })
  expect(findComposeFiles(cwd)).toEqual(['a.yaml', 'b.yaml'])
})

test('a project may lie in a folder whose name has a colon', async () => {
  const cwd = mkdtempSync(join(createTestFolder(), 'run:1-'))
  writeFileSync(join(cwd, 'c.yaml'), 'services: { web: { image: web, expose: [80], volumes: [".:/app:ro"] } }')
  const userSystem = { compose: [join(cwd, 'c.yaml')], services: [], client: 'http' }
  const { system } = await loadSystem({ system: '', userSystem })
  const peer = { ...system.members(1)[0]!, address: '127.0.0.1' }
  expect(system.spec(peer, [peer], {}).settings!.binds).toEqual([{ from: cwd, to: '/app' }])
})

test.each([
  ['const a = {}\n\na.b.c()\nexport default a', /cannot be loaded: .* \(at a.schism.ts:3:5\)$/],
  ["import { defineTest } from 'schism'\nexport default defineTest()", /are in 'schism\/test'/],
  ["export default { compose: 'c.yaml' }", /expected export default defineTest/],
])('the mistake in the test file %j is named', async (text, message) => {
  const { schism } = createProject({ 'a.schism.ts': text })
  expect(await schism('test')).toMatchObject({
    exitCode: 254,
    stderr: expect.stringMatching(message),
  })
})

test('init writes the service that the project builds as the front, and its jobs, where the user can change them', async () => {
  const { cwd, schism } = createProject({
    Dockerfile: 'FROM own',
    'compose.yaml': `services:
  mail: { image: mailpit, ports: ['8025:8025'] }
  api: { build: ., ports: ['3000:3000'], depends_on: [mail] }
  create-bucket: { image: mc }
  spare: { image: shop, deploy: { replicas: 0 } }`,
  })
  await schism('init')
  const file = join(cwd, 'app.schism.js')
  const text = readFileSync(file, 'utf8')
  expect(text).toMatch(/services: \['mail', 'api'\].*clientServices: \['api'\].*jobs: \['create-bucket'\]/s)
  const changed = join(cwd, 'changed.schism.js')
  writeFileSync(changed, text.replace("clientServices: ['api']", "clientServices: ['mail']"))
  const all = ['api', 'create-bucket', 'mail']
  expect(await describeMembers(changed)).toEqual({
    tested: ['api', 'mail'],
    serving: ['mail'],
    all,
  })
})

test('a Helm chart gets the command that renders it', async () => {
  const { schism } = createProject({ 'Chart.yaml': 'name: shop' })
  for (const words of [['init'], ['test', '--compose', '.', '--client', 'http']])
    expect(await schism(...words)).toMatchObject({
      exitCode: 254,
      stderr: expect.stringContaining('helm template app . > manifests.yaml'),
    })
})

test('init finds a compose file with another name or in a folder, and asks if there are several', async () => {
  const ports = (port: number) => `{ image: '$IMAGE', ports: ['${port}:${port}'] }`
  const compose = `services:\n  shop-worker: ${ports(3030)}\n  shop-web: ${ports(3000)}`
  const files = { 'docker/compose.yml': compose, '.env': 'IMAGE=shop', 'other.yml': 'a: 1' }
  const one = createProject(files)
  await one.schism('init')
  const test = join(one.cwd, 'app.schism.js')
  expect(readFileSync(test, 'utf8')).toContain("'docker/compose.yml',\n  envFiles: ['.env']")
  expect((await describeMembers(test)).serving).toEqual(['shop-web'])
  const { schism } = createProject({ ...files, 'basic.yml': compose })
  expect((await schism('init')).stderr).toMatch(/basic.yml, docker\/compose.yml; expected --compose/)
  expect((await schism('init', '--compose', 'basic.yml')).exitCode).toBe(0)
})

test('a service that stands in for a provider is not killed, unless it can keep its data', async () => {
  const { cwd, schism } = createProject({
    'compose.yaml': `services:
  db: { image: postgres }
  api: { image: shop, ports: ['3000:3000'], depends_on: [db, payments, mail] }
  payments: { image: shop, expose: [9000] }
  mail: { image: shop, expose: [25], volumes: ['./mail:/data'] }`,
  })
  await schism('init')
  expect(readFileSync(join(cwd, 'app.schism.js'), 'utf8')).toMatch(/\(db, payments\).*services: \['api', 'mail'\]/s)
})

test.each([
  [['--'], 'expected the command of your tests after --'],
  [['shop', '--', 'npm', 'test'], 'shop: cannot be combined'],
  [['--har', 'a.har', '--', 'npm', 'test'], '--har: cannot be combined'],
  [['--url-variable', 'URL'], 'expected the command of your tests too'],
  [['--url-variable', 'URL=a', '--', 'npm', 'test'], 'expected only the name of a variable'],
  [['--', 'pytest', '-h', '--program', '--json'], 'found no compose file'],
])('init %j is refused with one line', async (words, message) => {
  const { cwd, schism } = createProject({})
  expect(await schism('init', ...words)).toEqual({
    exitCode: 254,
    stdout: '',
    stderr: expect.stringContaining(message),
  })
  expect(readdirSync(cwd)).toEqual([])
})

test('the published ports of a service are those with a fixed port of the host', () => {
  const ports =
    "['80', '81:82', '127.0.0.1:83-84:85-86', '[::1]:87:88/tcp', '89:90/udp', " +
    "'127.0.0.1::91', '0:92', { target: 93, published: 94 }, { target: 95 }]"
  const { cwd } = createProject({ 'c.yaml': `services: { web: { image: web, ports: ${ports} } }` })
  const found = listPublishedPorts(new ComposeProject([join(cwd, 'c.yaml')], { shell: {}, envFiles: [] }), 'web')
  expect(found.map(({ published, port }) => `${published}:${port}`)).toEqual([
    '81:82',
    '83:85',
    '84:86',
    '87:88',
    '94:93',
  ])
})

test('init names a Deployment, and not its first pod', async () => {
  const container = { ports: [{ containerPort: 80 }] }
  const { cwd, schism } = createProject({
    'all.yaml': format([web({ spec: { replicas: 2 }, container })]),
  })
  await schism('init', '--compose', 'all.yaml')
  expect((await describeMembers(join(cwd, 'app.schism.js'))).serving).toEqual(['web-0', 'web-1'])
})
