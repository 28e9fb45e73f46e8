/**
 * The entry point `schism/systems`. It exports the built-in systems and clients, so that users can combine them with
 * their own system. Each function imports its driver on demand, so a bundle contains only the drivers that it uses.
 */
import type { Part, PartSettings } from '../harness/index.ts'

export {
  etcdClients,
  httpClients,
  mongodbClients,
  mysqlClients,
  postgresClients,
  redisClients,
  s3Clients,
  stdioClients,
} from './protocols/clients.ts'
export * from './workers/adapted/public.ts'

/**
 * Consul, to run next to your own system (see `withParts`). Its servers are named `c1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { consul } from 'schism/systems'
 *
 * const { system } = await consul()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'c1')
 * ```
 */
export const consul = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./consul/index.ts')).default,
})

/**
 * etcd, to run next to your own system (see `withParts`). Its servers are named `n1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { etcd } from 'schism/systems'
 *
 * const { system } = await etcd()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'n1')
 * ```
 */
export const etcd = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./etcd/index.ts')).default,
})

/**
 * MariaDB with Galera, to run next to your own system (see `withParts`). Its servers are named `g1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { galera } from 'schism/systems'
 *
 * const { system } = await galera()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'g1')
 * ```
 */
export const galera = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./sql/galera/index.ts')).default,
})

/**
 * MySQL Group Replication, to run next to your own system (see `withParts`). Its servers are named `y1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { mysqlGroup } from 'schism/systems'
 *
 * const { system } = await mysqlGroup()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'y1')
 * ```
 */
export const mysqlGroup = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./sql/mysql-group/index.ts')).default,
})

/**
 * MariaDB, to run next to your own system (see `withParts`). Its servers are named `m1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { mariadb } from 'schism/systems'
 *
 * const { system } = await mariadb()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'm1')
 * ```
 */
export const mariadb = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./sql/mariadb/index.ts')).default,
})

/**
 * A MongoDB replica set named `rs`, to run next to your own system (see `withParts`). Its servers are named `m1` and so
 * on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { mongodb } from 'schism/systems'
 *
 * const { system } = await mongodb()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'm1')
 * ```
 */
export const mongodb = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./mongodb/mongodb/index.ts')).default,
})

/**
 * Sharded MongoDB, to run next to your own system (see `withParts`). Its routers are named `r1` and `r2`.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { mongodbSharded } from 'schism/systems'
 *
 * const { system } = await mongodbSharded()
 * assert.equal(system.members(system.sizes.default).at(-1)?.name, 'r2')
 * ```
 */
export const mongodbSharded = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./mongodb/mongodb-sharded/index.ts')).default,
})

/**
 * NATS with JetStream, to run next to your own system (see `withParts`). Its servers are named `n1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { nats } from 'schism/systems'
 *
 * const { system } = await nats()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'n1')
 * ```
 */
export const nats = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./nats/index.ts')).default,
})

/**
 * PostgreSQL, to run next to your own system (see `withParts`). Its servers are named `p1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { postgres } from 'schism/systems'
 *
 * const { system } = await postgres()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'p1')
 * ```
 */
export const postgres = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./sql/postgres/index.ts')).default,
})

/**
 * PostgreSQL with replicas, to run next to your own system (see `withParts`). Its servers are named `p1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { postgresReplicated } from 'schism/systems'
 *
 * const { system } = await postgresReplicated()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'p1')
 * ```
 */
export const postgresReplicated = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./sql/postgres-replicated/index.ts')).default,
})

/**
 * RabbitMQ, to run next to your own system (see `withParts`). Its servers are named `n1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { rabbitmq } from 'schism/systems'
 *
 * const { system } = await rabbitmq()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'n1')
 * ```
 */
export const rabbitmq = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./rabbitmq/index.ts')).default,
})

/**
 * Redis Cluster, to run next to your own system (see `withParts`). Its servers are named `r1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { redisCluster } from 'schism/systems'
 *
 * const { system } = await redisCluster()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'r1')
 * ```
 */
export const redisCluster = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./redis/redis-cluster/index.ts')).default,
})

/**
 * Redis with Sentinel, to run next to your own system (see `withParts`). Its servers are named `r1` and so on.
 * The Sentinels `s1`, `s2` and `s3` listen on port 26379, and monitor the primary under the name `primary`.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { redisSentinel } from 'schism/systems'
 *
 * const { system } = await redisSentinel()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'r1')
 * ```
 */
export const redisSentinel = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./redis/redis-sentinel/index.ts')).default,
})

/**
 * Garage, to run next to your own system (see `withParts`). Its servers are named `g1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { garage } from 'schism/systems'
 *
 * const { system } = await garage()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'g1')
 * ```
 */
export const garage = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./s3/garage/index.ts')).default,
})

/**
 * MinIO, to run next to your own system (see `withParts`). Its servers are named `m1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { minio } from 'schism/systems'
 *
 * const { system } = await minio()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'm1')
 * ```
 */
export const minio = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./s3/minio/index.ts')).default,
})

/**
 * SeaweedFS, to run next to your own system (see `withParts`). Its servers are named `w1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { seaweedfs } from 'schism/systems'
 *
 * const { system } = await seaweedfs()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'w1')
 * ```
 */
export const seaweedfs = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./s3/seaweedfs/index.ts')).default,
})

/**
 * Tarantool, to run next to your own system (see `withParts`). Its servers are named `t1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { tarantool } from 'schism/systems'
 *
 * const { system } = await tarantool()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 't1')
 * ```
 */
export const tarantool = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./tarantool/index.ts')).default,
})

/**
 * Valkey with three Sentinels, to run next to your own system (see `withParts`). Its servers are named `r1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { valkey } from 'schism/systems'
 *
 * const { system } = await valkey()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'r1')
 * ```
 */
export const valkey = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./redis/valkey/index.ts')).default,
})

/**
 * Valkey Cluster, to run next to your own system (see `withParts`). Its servers are named `r1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { valkeyCluster } from 'schism/systems'
 *
 * const { system } = await valkeyCluster()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'r1')
 * ```
 */
export const valkeyCluster = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./redis/valkey-cluster/index.ts')).default,
})

/**
 * ZooKeeper, to run next to your own system (see `withParts`). Its servers are named `z1` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { zookeeper } from 'schism/systems'
 *
 * const { system } = await zookeeper()
 * assert.equal(system.members(system.sizes.default)[0]?.name, 'z1')
 * ```
 */
export const zookeeper = async (settings: PartSettings = {}): Promise<Part> => ({
  ...settings,
  system: (await import('./zookeeper/index.ts')).default,
})
