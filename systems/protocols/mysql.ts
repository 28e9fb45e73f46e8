/**
 * The clients of `--client mysql`, for MariaDB, MySQL and compatible servers. Each client talks to one server.
 * User, password and database come from the environment variables of the
 * official images (MYSQL_USER or MARIADB_USER, …). The defaults are root and a database that schism creates.
 */
import type { Protocol, Target } from '../../harness/index.ts'
import { Connection, type Login } from '../sql/mariadb/connection.ts'
import { dialect } from '../sql/mariadb/dialect.ts'
import { defineSqlProtocol, prepareConnection } from './sql.ts'

const OWN_DATABASE = 'schism'

const loginOf = ({ environment, argument, namespace }: Target): Login & { readonly database: string } => {
  const given = (name: string): string | undefined => environment[`MYSQL_${name}`] ?? environment[`MARIADB_${name}`]
  const user = given('USER') ?? 'root'
  const password = argument || given(user === 'root' ? 'ROOT_PASSWORD' : 'PASSWORD')
  const database = namespace ?? given('DATABASE') ?? OWN_DATABASE
  return { user, database, ...(password === undefined ? {} : { password }) }
}

const quoted = (name: string): string => `\`${name.replaceAll('`', '``')}\``

export default {
  summary: 'MariaDB and MySQL protocol: statements and transactions on tables that schism makes',
  port: 3306,
  argument: { name: 'PASSWORD', required: false, isSecret: true },
  refusal: /Access denied for user/,
  ...defineSqlProtocol({
    dialect,
    drop: (namespace) => `DROP DATABASE IF EXISTS ${namespace}`,
    levels: {
      'read-uncommitted': 'read-uncommitted',
      'read-committed': 'read-committed',
      'repeatable-read': 'repeatable-read',
      serializable: 'serializable',
    },
    open: (target, level) =>
      prepareConnection(
        Connection.open(target.node, undefined, loginOf(target)).then((one) => one.isolate(level)),
        async (connection) => {
          // A replica accepts writes from root and would then diverge, so make the session read-only.
          if (!(await dialect.isWritable(connection)))
            await connection.run({ name: 'obey', text: 'SET SESSION TRANSACTION READ ONLY' })
        },
      ),
    openFirst: (target) => {
      const { database, ...login } = loginOf(target)
      const name = quoted(database)
      return prepareConnection(Connection.open(target.node, undefined, login), async (connection) => {
        if (await dialect.isWritable(connection))
          await connection.run({ name: 'make', text: `CREATE DATABASE IF NOT EXISTS ${name}` })
        await connection.run({ name: 'use', text: `USE ${name}` })
      })
    },
  }),
} satisfies Protocol
