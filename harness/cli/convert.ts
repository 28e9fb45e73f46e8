/** `schism convert`: converts a history to another format, for other tools. */

import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { historyWriters, type WriterName } from '../../results/formats/write.ts'
import { writeUserFile } from '../../results/write-file.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { loadHistory } from '../judge/input.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'
import { findHistory, historyArgument } from './history-argument.ts'
import { parseReadOptions, readOptions, storeOption } from './shared-options.ts'

const positional = { input: { ...historyArgument, isRequired: true } } as const

const options = {
  to: {
    type: 'choice',
    choices: Object.keys(historyWriters),
    summary: 'edn for Jepsen, Knossos and Elle, or jsonl for schism',
    isRequired: true,
  },
  output: {
    type: 'text',
    summary: 'where to write the results',
    usually: 'standard output',
    group: 'output',
  },
  ...readOptions,
  ...storeOption,
} as const

export const convertCommand = defineCommand({
  positional,
  options,
  examples: [
    ['convert latest --to edn --output history.edn', 'for Knossos or Elle'],
    ['convert history.edn --to jsonl', 'a Jepsen history as JSON lines'],
  ],
  run: convert,
})

async function convert(args: Arguments<typeof positional & typeof options>): Promise<readonly Conclusion[]> {
  const path = await findHistory(args, args.input)
  const file = args.output
  const output = file === '-' ? undefined : file
  if (args.json && output === undefined)
    throw new UsageError('--json: needs --output, because the history is written to standard output')
  const { history, notes } = await loadHistory({ path, ...parseReadOptions(args) })
  if (!args.quiet) for (const note of notes) console.error(`schism: ${note}`)
  if (!history.hasRealTime)
    console.error('schism: the order of the sessions is a guess: check the result with --no-real-time')
  const to = args.to as WriterName
  const text = historyWriters[to](history)
  try {
    if (output === undefined) await pipeline(Readable.from(text), process.stdout, { end: false })
    else writeUserFile(output, text)
  } catch (error) {
    // The reader, such as `head`, has closed the pipe.
    if ((error as NodeJS.ErrnoException).code === 'EPIPE') return [VALID]
    if (error instanceof UsageError) throw error
    throw new UsageError(`${output ?? 'standard output'}: cannot be written: ${messageOf(error)}`)
  }
  if (args.json) printJson({ input: path, output, to, events: history.length, notes })
  return [VALID]
}
