/** The built-in clients, as `schism/systems` exports them. Each function imports its driver on demand. */
import { type ClientSettings, type ProtocolClients, protocolClients } from '../../harness/index.ts'

/**
 * Returns the clients of `--client etcd`. Spread the result into `defineSystem`. @throws UsageError for invalid
 * settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { etcdClients } from 'schism/systems'
 *
 * const claims = { register: { model: 'linearizable', says: 'our design' } } as const
 * const { clients } = await etcdClients({ claims })
 * assert.deepEqual(Object.keys(clients), ['register'])
 * ```
 */
export const etcdClients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./etcd.ts')).default, settings)

/**
 * Returns the clients of `--client http`. Spread the result into `defineSystem`. @throws UsageError for invalid
 * settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { httpClients } from 'schism/systems'
 *
 * const claims = { set: { model: 'linearizable', says: 'our design' } } as const
 * const { clients } = await httpClients({ port: 8080, claims })
 * assert.deepEqual(Object.keys(clients), ['set'])
 * ```
 */
export const httpClients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./http.ts')).default, settings)

/**
 * Returns the clients of `--client mongodb`. Spread the result into `defineSystem`. @throws UsageError for invalid
 * settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { mongodbClients } from 'schism/systems'
 *
 * const claims = { register: { model: 'linearizable', says: 'our design' } } as const
 * const { clients } = await mongodbClients({ claims })
 * assert.deepEqual(Object.keys(clients), ['register'])
 * ```
 */
export const mongodbClients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./mongodb.ts')).default, settings)

/**
 * Returns the clients of `--client mysql`. Spread the result into `defineSystem`. @throws UsageError for invalid
 * settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { mysqlClients } from 'schism/systems'
 *
 * const claims = { register: { model: 'linearizable', says: 'our design' } } as const
 * const { clients } = await mysqlClients({ claims })
 * assert.deepEqual(Object.keys(clients), ['register'])
 * ```
 */
export const mysqlClients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./mysql.ts')).default, settings)

/**
 * Returns the clients of `--client postgres`. Spread the result into `defineSystem`. @throws UsageError for invalid
 * settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { postgresClients } from 'schism/systems'
 *
 * const claims = { register: { model: 'linearizable', says: 'our design' } } as const
 * const { clients } = await postgresClients({ claims })
 * assert.deepEqual(Object.keys(clients), ['register'])
 * ```
 */
export const postgresClients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./postgres.ts')).default, settings)

/**
 * Returns the clients of `--client redis`. Spread the result into `defineSystem`. @throws UsageError for invalid
 * settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { redisClients } from 'schism/systems'
 *
 * const claims = { set: { model: 'linearizable', says: 'our design' } } as const
 * const { clients } = await redisClients({ claims })
 * assert.deepEqual(Object.keys(clients), ['set'])
 * ```
 */
export const redisClients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./redis.ts')).default, settings)

/**
 * Returns the clients of `--client s3`. Spread the result into `defineSystem`. @throws UsageError for invalid settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { s3Clients } from 'schism/systems'
 *
 * const claims = { set: { model: 'read-after-write', says: 'our design' } } as const
 * const { clients } = await s3Clients({ claims })
 * assert.deepEqual(Object.keys(clients), ['set'])
 * ```
 */
export const s3Clients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./s3.ts')).default, settings)

/**
 * Returns the clients of `--client stdio`. Spread the result into `defineSystem`. @throws UsageError for invalid
 * settings
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { stdioClients } from 'schism/systems'
 *
 * const claims = { set: { model: 'linearizable', says: 'our design' } } as const
 * const { clients } = await stdioClients({ port: 80, argument: './client', claims })
 * assert.deepEqual(Object.keys(clients), ['set'])
 * ```
 */
export const stdioClients = async (settings: ClientSettings): Promise<ProtocolClients> =>
  protocolClients((await import('./stdio/index.ts')).default, settings)
