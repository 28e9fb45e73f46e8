/**
 * A single PostgreSQL server, by default 15 from Debian; `nodes.ts` has the settings that differ from the defaults.
 * Tests check its isolation levels, and whether commits survive process, machine and disk faults.
 */
import { type Claim, defineSystem } from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { buildSqlClaims, createSqlClients, listsOption } from '../clients.ts'
import { createSetUp, generatedSqlOptions } from '../generated/setup.ts'
import { openCommands } from './commands.ts'
import { Connection } from './connection.ts'
import { chooseDialect, dialect, writesOption } from './dialect.ts'
import { primaries, ready, wallTime } from './health.ts'
import { getSqlIsolationLevel, isolation, transactionClaim } from './isolation.ts'
import { image, spec, version, versions } from './nodes.ts'

export const clients = createSqlClients(chooseDialect, ({ node, options }) =>
  Connection.open(node, { isolation: getSqlIsolationLevel(options) }),
)

/** The source of the linearizability claim. For single statements on one server, this quote implies linearizability. */
const freshness = 'a query "sees only data committed before the query began" (13.2.1, read committed; one server)'

const durability = {
  on:
    'fsync=on: it "can recover to a consistent state after an operating system or hardware crash" ' +
    '(PostgreSQL 15, 20.5)',
  off:
    'if the process alone crashes; with fsync=off a power failure or system crash "can result in ' +
    'unrecoverable data corruption" (PostgreSQL 15, 20.5)',
} as const

export default defineSystem({
  summary: 'PostgreSQL, one server, at any isolation level',
  image,
  version,
  versions,
  // Point versions of one major version have the same data format.
  upgrades: { steps: ['15.1', '15.11', '15.17', '15.18'] },
  sizes: { default: 1, allowed: [1] },
  options: {
    fsync: {
      type: 'choice',
      summary: 'whether commits are flushed to disk before they are acknowledged',
      choices: ['on', 'off'],
      default: 'on',
    },
    // Each isolation level has its own claim, so a hunt may choose any of them.
    isolation: { ...isolation, drawn: isolation.choices },
    writes: { ...writesOption, drawn: writesOption.choices, drawnSince: '15' },
    lists: { ...listsOption, drawn: listsOption.choices },
    ...generatedSqlOptions,
  },
  members: servers('p'),
  spec,
  hasAllInDataFolder: true,
  ready,
  primaries,
  wallTime,
  setUp: createSetUp({
    dialect,
    open: ({ node }) => Connection.open(node),
    promiseOf: ({ isolation }) => transactionClaim(String(isolation)).model,
  }),
  clients: { ...clients, commands: openCommands },
  claims({ fsync, isolation }) {
    const says = `${durability[fsync === 'off' ? 'off' : 'on']}; ${freshness}`
    const single: Claim = { model: 'linearizable', says }
    return {
      ...buildSqlClaims({
        register: single,
        set: single,
        transactions: transactionClaim(isolation),
      }),
      commands: transactionClaim(isolation),
    }
  },
})
