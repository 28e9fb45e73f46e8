/**
 * The clients of `--client postgres`, for PostgreSQL and compatible servers. Each client talks to one server. User,
 * password and database come from the environment variables of the official image (POSTGRES_USER, POSTGRES_PASSWORD,
 * POSTGRES_DB), of Bitnami's image, or of psql.
 */
import { BrokenClient, type Protocol, type Target } from '../../harness/index.ts'
import { Connection } from '../sql/postgres/connection.ts'
import { dialect } from '../sql/postgres/dialect.ts'
import { defineSqlProtocol, prepareConnection } from './sql.ts'

/** Returns the value of the first of these environment variables that is set. */
const readFirstVariable = (environment: Target['environment'], ...names: readonly string[]): string | undefined =>
  names.map((name) => environment[name]).find((value) => value !== undefined)

const open = ({ node, environment, argument, namespace: schema }: Target, isolation = 'read committed') => {
  const user = readFirstVariable(environment, 'POSTGRES_USER', 'POSTGRESQL_USERNAME', 'PGUSER') ?? 'postgres'
  const database = readFirstVariable(environment, 'POSTGRES_DB', 'POSTGRESQL_DATABASE', 'PGDATABASE') ?? user
  const password = argument || readFirstVariable(environment, 'POSTGRES_PASSWORD', 'POSTGRESQL_PASSWORD', 'PGPASSWORD')
  const login = { user, database, ...(password === undefined ? {} : { password }) }
  return prepareConnection(
    Connection.open(node, { login, isolation, schema, mayBePooled: true }),
    async (connection) => {
      if (schema === undefined) return
      // Verify search_path, because a connection pooler may drop it. Clients would then write to the user's own tables.
      const [[path] = []] = await connection.run({ name: 'path', text: 'SHOW search_path' })
      if (path !== schema) throw new BrokenClient(`${node.name} has the search_path ${path}: expected ${schema}`)
    },
  )
}

export default {
  summary: 'PostgreSQL protocol: statements and transactions on tables that schism makes',
  port: 5432,
  argument: { name: 'PASSWORD', required: false, isSecret: true },
  refusal: /password authentication failed|client password must be|no pg_hba\.conf entry/,
  ...defineSqlProtocol({
    dialect,
    open,
    openFirst: (target) =>
      prepareConnection(open(target), async (connection) => {
        if (target.namespace !== undefined && (await dialect.isWritable(connection)))
          await connection.run({
            name: 'make',
            text: `CREATE SCHEMA IF NOT EXISTS ${target.namespace}`,
          })
      }),
    drop: (namespace) => `DROP SCHEMA IF EXISTS ${namespace} CASCADE`,
    levels: {
      'read-committed': 'read-committed',
      'repeatable-read': 'snapshot-isolation',
      serializable: 'serializable',
    },
  }),
} satisfies Protocol
