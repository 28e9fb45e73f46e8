/** Tests projects of several files: overrides, `include`, `extends` and variables. */
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { ComposeProject } from './read.ts'
import { listTcpPorts, resolveImage } from './spec.ts'

let folder: string
beforeEach(() => {
  folder = createTestFolder()
})

/** Writes files, given as a map from path to content. */
const write = (files: Readonly<Record<string, string>>): void => {
  for (const [path, text] of Object.entries(files)) writerIn(folder)(path, text)
}

const read = (
  paths: readonly string[],
  shell: Readonly<Record<string, string>> = {},
  envFiles: readonly string[] = [],
): ComposeProject =>
  new ComposeProject(
    paths.map((path) => join(folder, path)),
    { shell, envFiles: envFiles.map((path) => join(folder, path)) },
  )

describe('a second compose file', () => {
  test('changes keys, joins lists, replaces commands, and adds services', () => {
    write({
      'a.yml': `services:
  kv:
    image: kv:1
    command: serve
    environment: [A=1, B=1]
    ports: ["7000"]
    volumes: ["old:/data", "logs:/logs"]
    healthcheck: {test: [CMD, old]}
    depends_on: [one]
  one: {image: one}
volumes: {old: {}, new: {}, logs: {}}`,
      'b.yml': `services:
  kv:
    image: kv:2
    command: [serve, --fast]
    environment: {B: 2}
    ports: ["7001"]
    volumes: ["new:/data"]
    healthcheck: {test: [CMD, new]}
    depends_on: {two: {condition: service_healthy}}
  two: {image: two}`,
    })
    const file = read(['a.yml', 'b.yml'])
    expect(file.names).toEqual(['kv', 'one', 'two'])
    expect(file.service('kv')).toMatchObject({
      image: 'kv:2',
      command: ['serve', '--fast'],
      volumes: [
        { source: 'new', target: '/data' },
        { source: 'logs', target: '/logs' },
      ],
      healthcheck: { test: ['CMD', 'new'] },
      depends_on: { one: { until: 'started' }, two: { until: 'healthy' } },
    })
    expect(file.variablesOf('kv')).toEqual({ A: '1', B: '2' })
    expect(listTcpPorts(file, 'kv')).toEqual([7000, 7001])
  })

  test('removes values tagged !reset, and replaces values tagged !override', () => {
    write({
      'a.yml': 'services: {kv: {image: a, user: "1", ports: ["1"], environment: {A: 1}}}',
      'b.yml': 'services:\n  kv:\n    user: !reset null\n    ports: !override ["2"]\n',
    })
    const file = read(['a.yml', 'b.yml'])
    expect(file.service('kv').user).toBeUndefined()
    expect(listTcpPorts(file, 'kv')).toEqual([2])
    expect(file.variablesOf('kv')).toEqual({ A: '1' })
  })

  test('applies the tags of an anchor where it is merged', () => {
    write({
      'a.yml': 'services: {kv: {image: a, user: "1", ports: ["1"]}}',
      'b.yml': 'x-own: &own {user: !reset null, ports: !override ["2"]}\nservices: {kv: {<<: *own}}',
    })
    const file = read(['a.yml', 'b.yml'])
    expect([file.service('kv').user, listTcpPorts(file, 'kv')]).toEqual([undefined, [2]])
  })

  test('keeps the context of a build to which it adds an argument', () => {
    write({
      'a.yml': 'services: {kv: {build: ./src}}',
      'b.yml': 'services: {kv: {build: {args: [A=1]}}}',
      'src/Dockerfile': '',
    })
    expect(resolveImage(read(['a.yml', 'b.yml']), 'kv')).toMatchObject({
      build: { folder: join(folder, 'src'), args: { A: '1' } },
    })
  })

  test('resolves relative paths against the first file’s folder', () => {
    write({
      'a.yml': 'services: {kv: {image: a}}',
      'deep/b.yml': 'services: {kv: {image: !reset null, build: ./src}}',
      'src/Dockerfile': '',
    })
    expect(resolveImage(read(['a.yml', 'deep/b.yml']), 'kv')).toMatchObject({
      build: { folder: join(folder, 'src') },
    })
  })

  test('is named in the error if it holds the invalid value', () => {
    write({
      'a.yml': 'services: {kv: {image: a, command: x}}',
      'b.yml': 'services:\n  kv:\n    command: {a: 1}\n',
    })
    expect(() => read(['a.yml', 'b.yml']).service('kv')).toThrow(/b\.yml:3:5: services\.kv\.command/)
  })
})

describe('other compose files', () => {
  test('use their own folder and variables when included, and their services may be overridden', () => {
    write({
      'a.yml': `include: [more/b.yml]\nservices: {kv: {image: "a:\${TAG}", depends_on: [db]}}`,
      '.env': 'TAG=outer',
      'more/b.yml': `services: {db: {image: "db:\${TAG}-\${ONLY}", env_file: own.env}, kv: {user: "5"}}\nvolumes: {v: }`,
      'more/.env': 'TAG=inner\nONLY=there',
      'more/own.env': 'OWN=1',
    })
    const file = read(['a.yml'])
    expect(resolveImage(file, 'db')).toEqual({ reference: 'db:outer-there' })
    expect(file.variablesOf('db')).toEqual({ OWN: '1' })
    expect(file.service('kv')).toMatchObject({ image: 'a:outer', user: '5' })
  })

  test('that include each other are refused', () => {
    write({ 'a.yml': 'include: [b.yml]', 'b.yml': 'include: [a.yml]' })
    expect(() => read(['a.yml'])).toThrow(/a\.yml includes itself/)
  })

  test('provide services for extends, with paths relative to their own folder', () => {
    write({
      'a.yml': 'services: {kv: {extends: {file: common/b.yml, service: base}, user: "7"}}',
      'common/b.yml': 'services: {deep: {image: x, user: "1"}, base: {extends: deep, volumes: ["./conf:/conf"]}}',
    })
    expect(read(['a.yml']).service('kv')).toMatchObject({
      image: 'x',
      user: '7',
      volumes: [{ source: join(folder, 'common/conf'), target: '/conf' }],
    })
  })
})

describe('variables', () => {
  const compose = `services: {kv: {image: "\${A}-\${B}-\${C:-none}", environment: [A, "INNER=\${B}"]}}`

  test('come from the environment first, then from .env, and may refer to other variables', () => {
    write({ 'a.yml': compose, '.env': `A=file\nB="\${A}+\${D}"\n` })
    const file = read(['a.yml'], { A: 'shell', D: 'd' })
    expect(resolveImage(file, 'kv')).toEqual({ reference: 'shell-shell+d-none' })
    expect(file.variablesOf('kv')).toEqual({ A: 'shell', INNER: 'shell+d' })
    expect(file.variables).toEqual({ A: 'shell', D: 'd' })
  })

  test('come from the given env files instead of .env, and the last file wins', () => {
    write({ 'a.yml': compose, '.env': 'A=0\nC=0', 'one.env': 'A=1\nB=1', 'two.env': `B=\${A}2` })
    expect(resolveImage(read(['a.yml'], {}, ['one.env', 'two.env']), 'kv')).toEqual({
      reference: '1-12-none',
    })
    expect(() => read(['a.yml'], {}, ['three.env'])).toThrow(/three\.env: no such file/)
  })

  test('include COMPOSE_PROJECT_NAME, which overrides the project name', () => {
    write({ 'a.yml': `name: own\nservices: {kv: {image: "\${COMPOSE_PROJECT_NAME}"}}` })
    expect(resolveImage(read(['a.yml']), 'kv')).toEqual({ reference: 'own' })
    expect(read(['a.yml'], { COMPOSE_PROJECT_NAME: 'given' }).name).toBe('given')
  })

  test('are also read from a service’s env_file, and an optional env_file may be missing', () => {
    write({
      'a.yml': `services:
  kv:
    image: a
    environment: {OWN: 1, BOTH: own}
    env_file: [one.env, {path: none.env, required: false}, {path: raw.env, format: raw}]`,
      'one.env': `BOTH=file\nMADE=\${OWN}$BOTH`,
      'raw.env': 'RAW="$OWN"',
    })
    expect(read(['a.yml']).variablesOf('kv')).toEqual({
      OWN: '1',
      BOTH: 'own',
      MADE: '1own',
      RAW: '"$OWN"',
    })
  })
})
