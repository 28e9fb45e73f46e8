/** `schism node`: runs a reference system as a Maelstrom node, so that other tools can test it. */

import { createInterface } from 'node:readline'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { maelstromTypes, ReferenceNode } from '../backends/programs/reference-node.ts'
import { decodeMessage } from '../backends/shared/maelstrom/wire.ts'
import { loadPlugIn } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { parseOptions } from '../base/options.ts'
import { writeUnguarded } from '../base/output-guard.ts'
import { type Arguments, defineCommand } from './command.ts'
import { parsePairs, plugInOptions } from './shared-options.ts'

const positional = {
  system: { type: 'text', summary: 'reference system (see "schism list")', isRequired: true },
} as const

const options = {
  workload: {
    type: 'choice',
    choices: Object.keys(maelstromTypes),
    summary: 'what clients do',
    usually: 'the first one that the system supports',
    alias: 'w',
    group: 'run',
  },
  ...plugInOptions,
} as const

export const nodeCommand = defineCommand({
  positional,
  options,
  examples: [['node raft', 'a linearizable key-value store, for the workload lin-kv']],
  interrupted: 'the node ends',
  run: serve,
})

async function serve(
  args: Arguments<typeof positional & typeof options>,
  signal: AbortSignal,
): Promise<readonly Conclusion[]> {
  const name = args.system
  const system = await loadPlugIn('systems', name)
  if (system?.program === undefined) throw new UsageError(`${name}: expected a reference system from "schism list"`)
  const supported = Object.keys(maelstromTypes).filter((one) => maelstromTypes[one]! in system.clients)
  const workload = args.workload ?? supported[0] ?? ''
  if (!supported.includes(workload))
    throw new UsageError(`of Maelstrom's workloads, ${name} supports ${supported.join(', ') || 'none'}`)
  const node = new ReferenceNode({
    system,
    dataType: maelstromTypes[workload]!,
    folder: process.env.SCHISM_DATA,
    options: parseOptions(system.options, parsePairs(args.option)),
    print: (message) => writeUnguarded(process.stdout, `${JSON.stringify(message)}\n`),
  })
  try {
    for await (const line of createInterface({ input: process.stdin, signal })) {
      const message = decodeMessage(line)
      if (typeof message === 'string')
        throw new UsageError(`standard input: ${line.slice(0, 200)}: expected ${message}`)
      node.receive(message)
    }
  } finally {
    process.stdin.destroy()
  }
  return [VALID]
}
