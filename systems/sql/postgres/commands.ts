/** Runs the SQL statements of a plan, on a single or a replicated PostgreSQL. */
import type { CommandCall, OpenClient } from '../../../harness/index.ts'
import { openCommandsOn } from '../../shared/commands.ts'
import { Connection } from './connection.ts'
import { levelOf } from './isolation.ts'

/** Each client is one session with its own node, and each command is SQL text. */
export const openCommands: OpenClient<CommandCall> = async (context) => {
  const isolation = levelOf(context.options)
  const connection = await Connection.open(context.node, { isolation })
  return openCommandsOn(context, connection, async (text) => {
    const rows = await connection.run({ name: '', text: String(text) })
    return JSON.parse(JSON.stringify(rows))
  })
}
