/** `schism node`: runs a reference system as a Maelstrom node, so that other tools can test it. */
import { createInterface } from 'node:readline'
import { defined } from '../../results/defined.ts'
import { loadPlugIn } from '../catalog.ts'
import { maelstromTypes, ReferenceNode } from '../cluster/processes/reference-node.ts'
import { decodeMessage } from '../cluster/processes/wire.ts'
import { type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { parseOptions } from '../options.ts'
import { type Arguments, type Command, parseOptionValues, valueOption } from './command.ts'

export const nodeCommand: Command = {
  command: 'node <system>',
  describe: 'run a reference system as a Maelstrom node, on standard input and output',
  positional: { system: { describe: 'reference system (see "schism list")' } },
  options: {
    workload: valueOption('requests to answer; default: the first that the system supports', {
      alias: 'w',
      choices: Object.keys(maelstromTypes),
    }),
    bug: valueOption('seeded bug to build in'),
    option: valueOption('name=value: option of the system', { array: true, alias: 'o' }),
  },
  examples: [['node raft', 'a linearizable key-value store, for the workload lin-kv']],
  interrupted: 'the node ends',
  run: serve,
}

async function serve(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const name = args.text('system')!
  const system = await loadPlugIn('systems', name)
  if (system?.program === undefined)
    throw new UsageError(`${name}: expected a reference system from "schism list"`)
  const supported = Object.keys(maelstromTypes).filter(
    (one) => maelstromTypes[one]! in system.clients,
  )
  const workload = args.text('workload') ?? supported[0] ?? ''
  if (!supported.includes(workload))
    throw new UsageError(
      `of Maelstrom's workloads, ${name} supports ${supported.join(', ') || 'none'}`,
    )
  const options = {
    ...parseOptionValues(args.texts('option')),
    ...defined({ bug: args.text('bug') }),
  }
  const node = new ReferenceNode({
    ...{ system, dataType: maelstromTypes[workload]!, folder: process.env.SCHISM_DATA },
    options: parseOptions(system.options, options),
    print: (message) => process.stdout.write(`${JSON.stringify(message)}\n`),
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
  return exitCodes.valid
}
