/** The databases that run beside workers. Their nodes suffer faults too. */
import { defineSystem, type Part, type Peer } from '../../../harness/index.ts'
import { PRIMARY_NAME, SENTINEL_PORT } from '../../redis/redis-sentinel/nodes.ts'
import { DATA_FOLDER, servers } from '../../shared/nodes.ts'
import type { WorkerArguments } from './program.ts'

/**
 * - `postgres`: one server.
 * - `postgres-replicated`: three servers with synchronous replication and failover, so no commit is lost.
 * - `redis`: independent servers, one by default, which sync every write before they answer.
 * - `redis-sentinel`: three servers with failover, which can lose acknowledged writes.
 */
export type DatabaseName = 'postgres' | 'postgres-replicated' | 'redis' | 'redis-sentinel'

interface Database {
  /** The role of its servers. */
  readonly role: 'postgres' | 'redis'
  load(): Promise<Part>
  locate(peers: readonly Peer[]): Pick<WorkerArguments, 'database' | 'patroni'>
}

const REDIS_PORT = 6379

const durableRedis = defineSystem({
  summary: 'independent Redis servers',
  image: { packages: ['redis-server'] },
  version: '7.0.15',
  sizes: { default: 1, allowed: [1, 3, 5] },
  options: {},
  members: servers('r'),
  // The servers do not replicate, so nothing restores the data of one.
  spareDisks: 0,
  spec: () => ({
    argv: [
      'redis-server',
      ...['--bind', '0.0.0.0', '--protected-mode', 'no', '--dir', DATA_FOLDER],
      ...['--appendonly', 'yes', '--appendfsync', 'always'],
    ],
    dataFolder: DATA_FOLDER,
  }),
  ready: async ({ nodes, exec }) => {
    for (const { name } of nodes) {
      const answer = (await exec(name, ['redis-cli', 'ping'])).trim()
      if (answer !== 'PONG') throw new Error(`${name}: ${answer}`)
    }
  },
  clients: {},
  claims: () => ({}),
})

const listHosts = (peers: readonly Peer[], role: string): readonly string[] =>
  peers.filter((peer) => peer.role === role).map(({ address }) => address)

const postgresAt = (host: string) => ({ kind: 'postgres', url: `postgres://postgres@${host}:5432/postgres` }) as const

export const databases: Readonly<Record<DatabaseName, Database>> = {
  postgres: {
    role: 'postgres',
    load: async () => ({ system: (await import('../../sql/postgres/index.ts')).default }),
    locate: (peers) => ({ database: postgresAt(listHosts(peers, 'postgres')[0]!) }),
  },
  'postgres-replicated': {
    role: 'postgres',
    load: async () => ({
      system: (await import('../../sql/postgres-replicated/index.ts')).default,
      options: { replication: 'synchronous' },
    }),
    locate: (peers) => ({
      database: postgresAt('127.0.0.1'),
      patroni: listHosts(peers, 'postgres'),
    }),
  },
  redis: {
    role: 'redis',
    load: async () => ({ system: durableRedis }),
    locate: (peers) => ({
      database: {
        kind: 'redis',
        servers: listHosts(peers, 'redis').map((host) => ({ host, port: REDIS_PORT })),
      },
    }),
  },
  'redis-sentinel': {
    role: 'redis',
    load: async () => ({
      system: (await import('../../redis/redis-sentinel/index.ts')).default,
      options: { appendfsync: 'always' },
    }),
    locate: (peers) => {
      const sentinels = listHosts(peers, 'redis-sentinel').map((host) => ({
        host,
        port: SENTINEL_PORT,
      }))
      return { database: { kind: 'redis', servers: [{ name: PRIMARY_NAME, sentinels }] } }
    },
  },
}
