/** Tests each protocol client against a real server. All servers run in one cluster. */

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { readDeclaredOptions } from '../../harness/base/options.ts'
import {
  type Call,
  DefiniteError,
  type Member,
  type OptionValues,
  Refused,
  type System,
  type Target,
} from '../../harness/index.ts'
import { commandIn } from '../../harness/testing/command.ts'
import etcdSystem from '../etcd/index.ts'
import redlock from '../redlock/index.ts'
import mariadb from '../sql/mariadb/index.ts'
import postgresSystem from '../sql/postgres/index.ts'
import { isSelected } from '../testing/selection.ts'
import etcd from './etcd.ts'
import mysql from './mysql.ts'
import postgres from './postgres.ts'
import redis from './redis.ts'

const never = new AbortController().signal

/** For each protocol, a built-in system that speaks it. */
const servers = {
  redis: { protocol: redis, system: redlock, environment: {} },
  etcd: { protocol: etcd, system: etcdSystem, environment: {} },
  // Use databases without the systems' own tables, so that the clients have to create them.
  postgres: {
    protocol: postgres,
    system: postgresSystem,
    environment: { POSTGRES_DB: 'template1' },
  },
  mysql: {
    protocol: mysql,
    system: mariadb,
    environment: { MARIADB_USER: 'schism', MYSQL_DATABASE: 'own-data' },
  },
} as const
type Name = keyof typeof servers

/** For each protocol, the system whose selection includes its tests. */
const testedWith = { redis: 'redis-sentinel', etcd: 'etcd', postgres: 'postgres', mysql: 'mariadb' }
const names = (Object.keys(servers) as Name[]).filter((name) => isSelected(testedWith[name]))
const optionsOf = ({ options }: Pick<System, 'options'>): OptionValues =>
  Object.fromEntries(Object.entries(options).map(([name, option]) => [name, option.default]))
const systemOf = (name: string): System => servers[name as Name].system

const together: System = {
  summary: 'one server of each',
  image: redlock.image,
  version: '0',
  sizes: { default: names.length, allowed: [names.length] },
  options: {},
  members: () => names.map((name): Member => ({ name, role: 'server', serves: true })),
  imageOf: ({ name }) => systemOf(name).image,
  spec: (node) => systemOf(node.name).spec(node, [node], optionsOf(systemOf(node.name))),
  ready: async (cluster, signal) => {
    await Promise.all(names.map((name) => servers[name].protocol.ready(target(cluster, name), signal)))
  },
  clients: {},
  claims: () => ({}),
}

const target = (cluster: Pick<RunningCluster, 'nodes'>, name: Name): Target => ({
  cluster: cluster as RunningCluster,
  node: cluster.nodes.find((node) => node.name === name)!,
  options: readDeclaredOptions({ options: {}, ...servers[name].protocol }, {}),
  environment: servers[name].environment,
  command: [],
  argument: '',
})

describe('the protocol client', () => {
  let cluster: RunningCluster
  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `protocols-${process.pid}`,
      systemName: 'protocols',
      system: together,
      nodes: names.length,
      options: {},
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(60_000, never)
  })
  afterAll(() => cluster?.down())

  test.each(names)('for %s supports registers, sets, and leader and clock queries', async (name) => {
    const { protocol } = servers[name]
    const at = target(cluster, name)
    const register = await protocol.clients.register(at)
    const invoke = (call: Call) => register.invoke(call as never, never)
    expect(await invoke({ f: 'read', key: 1, value: null })).toBeNull()
    expect(await invoke({ f: 'write', key: 1, value: 5 })).toBe(5)
    expect(await invoke({ f: 'cas', key: 1, value: [5, 6] })).toEqual([5, 6])
    const refusal = await invoke({ f: 'cas', key: 1, value: [5, 7] }).catch((error) => error)
    expect(refusal).toEqual(new Refused([5, 7, 6]))
    expect(await invoke({ f: 'read', key: 1, value: null })).toBe(6)
    await register.close()

    const set = await protocol.clients.set(at)
    await set.invoke({ f: 'add', value: 3 } as never, never)
    expect(await set.invoke({ f: 'read', value: null } as never, never)).toEqual([3])
    await set.close()

    expect(await protocol.isPrimary(at, never)).toBe(true)
    const time = await protocol.wallTime(at, never)
    const here = await cluster.exec(name, ['date', '+%s'])
    expect(Math.abs(time!.ms / 1000 - Number(here))).toBeLessThan(60)
  })

  test.each(names)('for %s keeps the lists of each namespace apart, and removes them', async (name) => {
    const { protocol } = servers[name]
    const append = async (namespace: string, element: number) => {
      const at = { ...target(cluster, name), namespace }
      await protocol.ready(at, never)
      const lists = await protocol.clients['list-append'](at)
      const [, read] = await lists.invoke(
        {
          f: 'txn',
          value: [
            ['append', 1, element],
            ['r', 1, null],
          ],
        },
        never,
      )
      await lists.close()
      return read![2]
    }
    expect([await append('schism_a', 1), await append('schism_b', 2)]).toEqual([[1], [2]])
    await protocol.removeData({ ...target(cluster, name), namespace: 'schism_a' })
    expect([await append('schism_a', 3), await append('schism_b', 4)]).toEqual([[3], [2, 4]])
  })

  const sqlPorts = [
    ['postgres', 5432],
    ['mysql', 3306],
  ] as const
  test.each(sqlPorts.filter(([name]) => names.includes(name)))(
    'for %s passes a serializability check at serializable, and fails it at read committed',
    async (name, port) => {
      const { host, port: open } = target(cluster, name).node.endpoint(port)
      const judge = async (isolation: string): Promise<string> => {
        const commandLine =
          `test --hosts ${host}:${open} --client ${name} -w list-append --time-limit 4 --rate 1000 -o keys=3 ` +
          `--promise serializable`
        const schism = commandIn({
          cwd: mkdtempSync(join(tmpdir(), 'schism-hosts-')),
          env: servers[name].environment,
        })
        return (await schism(...commandLine.split(' '), '-o', `isolation=${isolation}`)).stdout
      }
      expect(await judge('serializable')).toMatch(/^VALID/)
      expect(await judge('read-committed')).toMatch(/^VIOLATION/)
    },
  )

  if (names.includes('mysql'))
    test('for mysql does not write to a read-only server, even with the privilege to do so', async () => {
      const root = (statement: string) => cluster.exec('mysql', ['mariadb', '-e', statement])
      await root("GRANT READ_ONLY ADMIN ON *.* TO schism@'%'")
      await root('SET GLOBAL read_only = ON')
      const at = target(cluster, 'mysql')
      const register = await mysql.clients.register(at)
      const refusal = await register.invoke({ f: 'write', key: 1, value: 9 }, never).catch((error: unknown) => error)
      expect(refusal).toBeInstanceOf(DefiniteError)
      expect(await register.invoke({ f: 'read', key: 1, value: null }, never)).toBe(6)
      expect(await mysql.isPrimary(at, never)).toBe(false)
      await mysql.ready(at, never)
      await register.close()
      await root('SET GLOBAL read_only = OFF')
    })

  test.each(names)('for %s keeps existing data when the readiness check runs again', async (name) => {
    await together.ready(cluster, never)
    const register = await servers[name].protocol.clients.register(target(cluster, name))
    expect(await register.invoke({ f: 'read', key: 1, value: null }, never)).toBe(6)
    await register.close()
  })
})
