/** Tests that every compose file either becomes a system or is rejected with a usage error that names the file. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { edgeCaseEdits, inheritedNames, withEdits } from '../../checkers/testing/odd-values.ts'
import { assertWithCoverage, propertyRuns } from '../../checkers/testing/runs.ts'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { loadCatalog } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { ComposeProject } from './compose/read.ts'
import { createComposeSystem } from './compose-system.ts'

const catalog = await loadCatalog(undefined, ['systems'])
const folder = createTestFolder()

const write = writerIn(folder)
write('more.env', 'B=2\n')

/** Loads compose files. Returns the container settings as JSON, or the usage error with the folder's path removed. */
const describeProject = (...texts: readonly string[]): string => {
  const compose = texts.map((text, place) => write(`c${place}.yml`, text))
  try {
    const { system } = createComposeSystem({ compose, services: ['a'], client: 'redis' }, catalog, {})
    const members = [...system.members!(system.sizes.default), ...system.helpers!]
    const specs = members.map((member) => system.spec(member as never, members as never, {}))
    return JSON.stringify([specs, system.network!(members)])
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    expect(error.message).toMatch(/^\//)
    return error.message.replaceAll(`${folder}/`, '')
  }
}

const project = {
  name: 'odd',
  services: {
    base: { image: 'a', command: 'serve --port 1', environment: ['A=1', 'B'] },
    a: {
      extends: { service: 'base', file: 'c0.yml' },
      env_file: [{ path: 'more.env', format: 'raw' }, 'more.env'],
      ports: ['1:1', { target: 2 }],
      volumes: ['data:/data', './more.env:/e:ro', { type: 'bind', source: '.', target: '/b' }],
      networks: { back: { aliases: ['one'], ipv4_address: '10.9.0.2' } },
      depends_on: ['b'],
      healthcheck: { test: ['CMD', 'true'] },
      ulimits: { nofile: { soft: 1, hard: 2 } },
      configs: ['c'],
    },
    b: {
      build: { context: '.', dockerfile_inline: 'FROM a', args: ['A'], secrets: ['s'] },
      deploy: { replicas: 2 },
      extra_hosts: { h: '10.0.0.1' },
      links: ['base:alias'],
      networks: ['back'],
      shm_size: '1m',
      tmpfs: '/tmp',
    },
  },
  networks: { back: { driver: 'bridge', ipam: { config: [{ subnet: '10.9.0.0/24' }] } } },
  volumes: { data: null },
  configs: { c: { environment: 'COMPOSE_PROJECT_NAME' } },
  secrets: { s: { file: 'more.env' } },
}

const oddTexts = [
  '.',
  'c0.yml',
  'more.env/x:/x',
  './more.env/x:/x',
  `/${'x'.repeat(5000)}:/x`,
  '1-99999999999',
  '$constructor',
  '${',
  "$'a\\'",
  '"',
  'a',
  'b',
  'BIG_NUMBER',
]

test('a randomly mutated project either loads or is rejected with an error that names a file', async () => {
  const plain = JSON.stringify(project)
  expect(describeProject(plain)).toContain('"argv":["serve","--port","1"]')
  let accepted = 0
  await assertWithCoverage(
    fc.property(edgeCaseEdits(oddTexts), fc.nat(2), (edits, order) => {
      const odd = JSON.stringify(withEdits(project, edits)).replaceAll('"BIG_NUMBER"', '9'.repeat(30))
      const told = describeProject(...[[odd], [odd, plain], [plain, odd]][order]!)
      if (told.startsWith('[')) accepted++
      expect(told).not.toMatch(/\[object |native code/)
    }),
    { numRuns: propertyRuns(30) },
    () => expect(accepted).toBeGreaterThan(0),
  )
})

const service = (line: string): string => `services:\n  a:\n    image: a\n    ${line}\n`

test.each([
  [
    `extends: ${'9'.repeat(18)}`,
    `c0.yml:4:5: services.a.extends: expected the name of a service, found the number ${'9'.repeat(18)}`,
  ],
  ['extends: constructor', 'c0.yml:4:5: services.a.extends: unknown service "constructor"'],
  ['secrets: [toString]', 'c0.yml:4:5: services.a.secrets: unknown secret "toString"'],
  ['__proto__: 1', 'c0.yml:4:5: services.a.__proto__: this name is reserved'],
  ['x-loop: &loop [*loop]', 'c0.yml:4:5: services.a.x-loop: nested more than 32 deep'],
  ['<<: &loop {<<: *loop}', 'c0.yml'],
  [`x-deep: ${'['.repeat(5000)}${']'.repeat(5000)}`, 'c0.yml'],
  ['environment: [{A: 1}]', 'c0.yml:4:19: services.a.environment.0: expected text'],
  ['expose: [1-99999999999]', 'c0.yml:4:14: services.a.expose.0: "1-99999999999": expected a port'],
  ['scale: 1000000000', 'c0.yml:4:5: services.a.scale: Too big: expected number to be <=99'],
  [`command: "echo 'a"`, 'c0.yml:4:5: services.a.command: expected'],
  ['volumes: [./more.env/x:/x]', 'c0.yml:4:5: services.a.volumes: expected a file or folder'],
])('a malformed service is rejected with its position (case %#)', (line, message) => {
  expect(describeProject(service(line)).slice(0, message.length)).toBe(message)
})

test('a file that includes itself as the second path of an include is rejected', () => {
  write('empty.yml', '{}')
  const text = `include: [{path: [empty.yml, c0.yml]}]\n${service('')}`
  expect(describeProject(text)).toBe('c0.yml:1:1: include: c0.yml includes itself')
})

test('a dense acyclic dependency graph is accepted without exponential search', () => {
  const names = ['a', ...Array.from({ length: 40 }, (_, number) => `s${number}`)]
  const services = names.map((name, at) => [name, { image: 'a', depends_on: names.slice(at + 1) }])
  expect(describeProject(JSON.stringify({ services: Object.fromEntries(services) }))).toMatch(/^\[/)
})

test.each(inheritedNames)('the variable %s is unset until a file sets it', (name) => {
  const compose = write('variables.yml', service(`command: [echo, "\${${name}-unset}"]`))
  const commandWith = (variables: string) => {
    const envFiles = [write('variables.env', variables)]
    return new ComposeProject([compose], { shell: {}, envFiles }).service('a').command
  }
  expect(commandWith(`${name}\n`)).toEqual(['echo', 'unset'])
  expect(commandWith(`${name}=set$${name}\n`)).toEqual(['echo', 'set'])
})
