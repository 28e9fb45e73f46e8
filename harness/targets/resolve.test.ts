/** Tests how user-supplied systems are resolved and named, and that each mistake causes a one-line error. */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { UserSystem } from '../../results/contracts/user-system.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { backends } from '../backends/index.ts'
import { loadCatalog } from '../base/catalog.ts'
import type { ClientContext } from '../plugin/client.ts'
import { planRun } from '../run/plan.ts'
import type { ComposeSystem } from './compose-system.ts'
import { resolveSystem } from './resolve.ts'

const folder = createTestFolder()
const catalog = await loadCatalog()

const file = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text)
  return name
}
const resolved = (given: UserSystem) => resolveSystem(given, { catalog, folder })

const refusal = async (given: UserSystem): Promise<string> => {
  const error = await resolved(given).then(
    () => new Error('accepted'),
    (error: Error) => error,
  )
  expect(error.name).toBe('UsageError')
  expect(error.message).not.toContain('\n')
  return error.message.replace(`${folder}/`, '')
}

const three = file(
  'three.yml',
  `name: etcd
services:
  node1: {image: kv, ports: ["9001:9000"]}
  node2: {image: kv, ports: ["9002:9000"], depends_on: [seed]}
  node3: {image: other, ports: ["9003:9000", "7000"]}
  seed: {image: seed:2}
  none: {image: none}
`,
)
const nodes: ComposeSystem = { compose: [three], services: ['node[12]'], client: 'http' }

describe('an application in a compose file', () => {
  const compose = [
    file(
      'application.yml',
      `services:
  migrate: {image: a}
  queue: {image: a, expose: [6379]}
  api: {image: a, expose: [8080], depends_on: [queue]}
  worker:
    image: a
    scale: 2
    depends_on: {queue: {condition: service_started}, migrate: {condition: service_completed_successfully}}
`,
    ),
  ]
  const workers = { compose, services: ['worker'], clientServices: ['api'], client: 'http' }
  const plan = async (system: ComposeSystem, more: object) => {
    const { spec, catalog } = await resolved(system)
    return planRun({ ...spec, seed: 1, options: {}, ...more }, catalog)
  }
  const servingIn = async (system: ComposeSystem) =>
    (await plan(system, {})).members.filter(({ serves }) => serves).map(({ name }) => name)

  test('connects clients only to the client services, and its repeat command keeps them', async () => {
    expect(await servingIn(workers)).toEqual(['api'])
    expect((await plan(workers, {})).command).toContain('--service worker --client-service api')
  })

  test('connects no clients to a service that speaks another protocol', async () => {
    const both = { compose, services: ['api', 'queue'], client: 'http' }
    expect(await servingIn(both)).toEqual(['api'])
    expect(await servingIn({ ...both, client: 'stdio:x' })).toEqual(['api', 'queue'])
  })

  test('gets partitions between services that depend on each other', async () => {
    const { schedule } = await plan(workers, { faults: ['partition'], timeLimitS: 600 })
    const plans = schedule.episodes.map((episode) => episode.plan)
    expect(plans[0]).toMatchObject({ shape: 'isolate' })
    expect(plans).toContainEqual({ shape: 'link', from: 'worker', to: 'queue', way: 'both' })
    expect(JSON.stringify(plans)).not.toContain('migrate')
  })

  test('refuses to kill a helper, and suggests adding it to --service', async () => {
    const kill = (targets: unknown) =>
      plan(workers, {
        planFile: join(
          folder,
          file('kill.json', JSON.stringify({ episodes: [{ at: 1, for: 1, fault: 'kill', plan: { targets } }] })),
        ),
      })
    await expect(kill(['worker'])).resolves.toBeDefined()
    await expect(kill('queue')).rejects.toThrow(/"queue" takes no faults.*add queue to --service$/)
  })
})

describe('services of a compose file', () => {
  test('form a system with helpers, and the system is renamed if a built-in system has its name', async () => {
    const { spec, system, remarks } = await resolved(nodes)
    expect(spec.system).toBe('own-etcd')
    expect(system.members(2).map((member) => member.name)).toEqual(['node1', 'node2'])
    expect(system.helpers?.map((member) => member.name)).toEqual(['seed'])
    expect(system.imageOf?.(system.helpers![0]!)).toEqual({ reference: 'seed:2' })
    expect(spec.userSystem).toEqual(nodes)
    expect(remarks).toEqual([expect.stringMatching(/not started, .*: node3, none$/)])
  })

  test('are planned like any other system, and appear in the repeat command', async () => {
    const { spec, catalog } = await resolved({ ...nodes, name: 'mine', port: 9000 })
    const request = { ...spec, faults: ['kill'], seed: 1, options: {} }
    const run = planRun(request, catalog)
    expect(run).toMatchObject({ system: 'mine', workload: 'register', nodes: 2 })
    expect(run.command).toContain(
      `npx schism test --compose three.yml --service 'node[12]' --client http --port 9000 --name mine --workload register`,
    )
  })

  test('get a repeat command that sets the environment variables that the file uses', async () => {
    const compose = [file('variable.yml', `services: {a: {image: "a:\${SCHISM_TAG:-1}", expose: [1]}}`)]
    process.env.SCHISM_TAG = "it's 2"
    const { spec, catalog } = await resolved({
      compose,
      services: ['a'],
      client: 'http',
    })
    delete process.env.SCHISM_TAG
    const request = { ...spec, faults: [], seed: 1, options: {} }
    const run = planRun(request, catalog)
    expect(run.variables).toEqual({ SCHISM_TAG: "it's 2" })
    expect(run.command).toMatch(/^SCHISM_TAG='it'"'"'s 2' npx schism test --compose variable\.yml /)
    const own = planRun({ ...request, variables: { UID: '5' } }, catalog)
    expect(own.command).toMatch(/^env UID=5 npx schism test /)
  })

  test('promise linearizability unless --promise names another known model', async () => {
    const compose = [file('db.yml', 'services: {db: {image: db, ports: ["5432"]}}')]
    const database: ComposeSystem = { compose, services: ['db'], client: 'postgres' }
    const claimed = async (given: UserSystem, asked: { promise?: string } = {}) => {
      const { spec, catalog } = await resolved(given)
      const request = { ...spec, faults: [], seed: 1, options: {}, ...asked }
      return planRun(request, catalog)
    }
    expect((await claimed(database)).claim.model).toBe('linearizable')
    const run = await claimed(database, { promise: 'best-effort' })
    expect(run.claim.model).toBe('best-effort')
    expect(run.command).toContain(' --promise best-effort ')
    await expect(claimed(database, { promise: 'serialisable' })).rejects.toThrow(
      '--promise serialisable: unknown; did you mean "serializable"?',
    )
  })

  test('may have any number of nodes if only one service is tested', async () => {
    const { system } = await resolved({ ...nodes, services: ['node1'] })
    expect(system.members(1).map(({ name }) => name)).toEqual(['node1'])
    expect(system.members(3).map(({ name }) => name)).toEqual(['node1-1', 'node1-2', 'node1-3'])
    expect(system.sizes.allowed).toContain(5)
  })

  test('may have names that contain numbers', async () => {
    const compose = [
      file(
        'numbered.yml',
        'services:\n  kv-1: {image: "kv:1", ports: ["80"]}\n  kv-2: {image: "kv:2", ports: ["80"]}\n',
      ),
    ]
    const { system } = await resolved({ compose, services: ['kv-*'], client: 'http' })
    expect(system.members(2).map((member) => system.imageOf?.(member))).toEqual([
      { reference: 'kv:1' },
      { reference: 'kv:2' },
    ])
  })

  test('pass everything after the first colon of --client to the client', async () => {
    const paths: (string | undefined)[] = []
    const server = createServer(({ url }, response) => {
      paths.push(url)
      response.end('7')
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const { system } = await resolved({ ...nodes, client: 'http:/v1/a:b' })
    const node = { name: 'node1', endpoint: () => ({ host: '127.0.0.1', port }) }
    const cluster = { nodes: [node] } as unknown as ClientContext['cluster']
    const context = { cluster, node: cluster.nodes[0]!, options: {} }
    const client = await system.clients.register!(context)
    const { signal } = new AbortController()
    expect(await client.invoke({ f: 'read', key: 1, value: null }, signal)).toBe(7)
    expect(paths).toEqual(['/v1/a:b/registers/1'])
    await client.close()
    server.close()
  })

  test.each<[string, Partial<ComposeSystem>, RegExp]>([
    ['a missing compose file', { compose: ['none.yml'] }, /^none\.yml: no such file$/],
    ['an unknown service', { services: ['nod'] }, /no service matches "nod"; did you mean "node1"\?/],
    ['an unknown client', { client: 'htpp' }, /^unknown client "htpp"; did you mean "http"\?/],
    ['a stdio client without a command', { client: 'stdio' }, /^--client stdio: expected stdio:COMMAND/],
    ['an unexpected client argument', { client: 'etcd:1' }, /^--client etcd:…: the client etcd takes no argument/],
    [
      'a service without ports',
      { services: ['none'] },
      /^three\.yml:7:3: services\.none: no port for the clients: .*--port 8080/,
    ],
    [
      'an ambiguous client port',
      { services: ['node3'] },
      /^three\.yml:5:3: services\.node3: several ports \(9000, 7000\): choose/,
    ],
  ])('are rejected for %s', async (_, change, message) => {
    expect(await refusal({ ...nodes, ...change })).toMatch(message)
  })

  test('a helper whose env_file is missing is rejected before anything runs', async () => {
    const compose = [
      file(
        'helper.yml',
        'services:\n  a: {image: a, ports: ["80"], depends_on: [b]}\n  b: {env_file: none.env, image: b}\n',
      ),
    ]
    expect(await refusal({ compose, services: ['a'], client: 'http' })).toMatch(/^none\.env: no such file/)
  })

  test('invalid YAML is rejected with its position', async () => {
    const compose = [file('bad.yml', 'services:\n  a: {image: x\n  b: 1\n')]
    expect(await refusal({ ...nodes, compose })).toMatch(/^bad\.yml:\d:\d+: /)
  })

  test('several ports are accepted if one is the client’s default port', async () => {
    const compose = [file('redis.yml', 'services: {r: {image: r, ports: ["6379", "26379"]}}')]
    await expect(resolved({ compose, services: ['r'], client: 'redis' })).resolves.toBeDefined()
  })
})

const whole = `summary: '', image: { packages: [] }, version: '', sizes: {}, options: {}, members() {},
  spec() {}, ready() {}, clients: {}, claims() {}`

describe('a system file', () => {
  test('in TypeScript loads with its imports, and gives the system its name', async () => {
    file('helper.ts', 'export const text: string = "from a helper"')
    const given = file(
      'my-own.ts',
      `import { join } from 'node:path'
       import picomatch from 'picomatch'
       import { DefiniteError, type System } from 'schism'
       import { text } from './helper.ts'
       export default { ${whole}, summary: new DefiniteError(text).message + picomatch.isMatch('a', '*') +
         join('a', import.meta.filename.slice(-9)) } as unknown as System`,
    )
    const { spec, system } = await resolved(`./${given}`)
    expect(system.summary).toBe('from a helpertruea/my-own.ts')
    expect(spec).toEqual({ system: 'my-own', userSystem: './my-own.ts' })
  })

  test.each([
    ['that does not exist', undefined, /^nothing\.ts: no such file/],
    [
      'with an error in its code',
      'export default {\n  summary: "a" "b" }',
      /a-file\.ts:2:16: Expected `,` or `}` but found/,
    ],
    ['without an export', 'export const system = {}', /a-file\.ts: expected a system as its default export/],
    ['that exports no system', 'export default { summary: 5 }', /a-file\.ts: summary: expected text, found number/],
    ['that is a program', 'await new Promise(() => {})', /exports nothing, .*use --program/],
    ['that throws', 'export default {}; throw new Error("no luck")', /a-file\.ts: cannot be loaded: no luck/],
    [
      'whose package is missing',
      'import "no-such-package"',
      /a-file\.ts:1:8: package "no-such-package" is not installed/,
    ],
  ])('%s is rejected', async (_, text, message) => {
    const name = text === undefined ? 'nothing.ts' : file('a-file.ts', text)
    expect(await refusal(`./${name}`)).toMatch(message)
  })
})

test('a plain name is looked up in the catalog', async () => {
  expect((await resolved('etcd')).spec).toEqual({ system: 'etcd' })
  expect(await refusal('etdc')).toMatch(/^unknown system "etdc"; did you mean "etcd"\?/)
})

describe('a system whose clients install a driver', () => {
  test('may run on virtual time', async () => {
    for (const given of ['garage', { ...nodes, client: 'mongodb' }])
      expect(backends['virtual-time'].refuse({ target: await resolved(given) })).toBeUndefined()
  })

  test('installs it before it connects to hosts', async () => {
    const { system } = await resolved({ hosts: ['a'], client: 'mongodb' })
    expect(system.drivers?.map(({ packages }) => Object.keys(packages.versions))).toEqual([['mongodb']])
  })
})
