/** Runs a fixed sequence of commands from a plan, in the system's own language. See docs/guides/schedules.md. */
import { commandsChecker } from '../checkers/data-types/commands.ts'
import { defineWorkload } from '../harness/index.ts'
import { done } from '../harness/run/generators/index.ts'

export default defineWorkload({
  summary: 'commands of a plan, such as SQL statements, each with the answer that is right',
  client: 'commands',
  safe: [],
  options: {},
  needsPlan: true,
  plan: () => ({ generator: done, checkers: { commands: commandsChecker } }),
})
