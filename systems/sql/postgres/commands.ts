/** Runs the SQL statements of a plan, on a single or a replicated PostgreSQL. */
import type { CommandCall, OpenClient } from '../../../harness/index.ts'
import { createCommandClient } from '../../shared/commands.ts'
import { Connection } from './connection.ts'
import { getSqlIsolationLevel } from './isolation.ts'

/** Each client is one session with its own node, and each command is SQL text. */
export const openCommands: OpenClient<CommandCall> = async (context) => {
  const isolation = getSqlIsolationLevel(context.options)
  const connection = await Connection.open(context.node, { isolation })
  return createCommandClient(context, connection, async (text) => {
    const rows = await connection.run({ name: '', text: String(text) })
    return JSON.parse(JSON.stringify(rows))
  })
}
