/**
 * Generates docs/reference/json.md, which describes the `--json` output of every command, from the same
 * schemas that the tests validate real output against. Also generates docs/reference/commands.md from the commands'
 * help.
 */

import { commands } from '../../harness/cli/commands.ts'
import { formatOverview } from '../../harness/cli/overview.ts'
import { createParser } from '../../harness/cli/parser.ts'
import { jsonOutputSchemas, sharedSchemas } from '../../results/archive/documents.ts'
import { collectSchemas, type Schema } from '../../results/archive/json-schema.ts'
import { formatTable } from './markdown.ts'

/** The content of docs/reference/json.md. */
export const generateJsonPage = (): string => {
  const all = collectSchemas()
  const section = (name: string): string => {
    const { description } = all[name]!
    const paragraph = description === undefined ? '' : `\n${description}\n`
    const same = Object.keys(jsonOutputSchemas).find((other) => jsonOutputSchemas[other] === jsonOutputSchemas[name])
    if (same !== undefined && same !== name) return `### ${name}\n\nAs \`schism ${same}\`.`
    return `### ${name}\n${paragraph}\n${fieldTable(all[name]!)}`
  }
  return `${[
    '# JSON output',
    INTRODUCTION,
    '## Commands',
    ...Object.keys(jsonOutputSchemas).map((name) => section(name).replace('###', '### schism')),
    '## Parts',
    ...Object.keys(sharedSchemas).map(section),
  ].join('\n\n')}\n`
}

const INTRODUCTION = [
  'With `--json`, every command prints one JSON document on standard output. Progress and warnings go to standard error. The exit',
  'code is the same as without `--json`. For exit codes 253 and 254, there may be no document, only an error message on standard',
  'error. `schism convert --json` needs `--output`.',
  '',
  '`version` changes when a field is removed or changes its meaning. New fields can appear at any time, so ignore unknown fields.',
  'The package’s `dist/json-schema.json` contains the same as a JSON Schema, with one definition per command: `#/$defs/test`,',
  '`#/$defs/hunt`, …',
].join('\n')

const fieldTable = (schema: Schema): string =>
  formatTable(
    ['field', 'type', 'meaning'],
    listFields(schema, '').map((cells) => cells.map(escapeCell)),
  ).join('\n')

const escapeCell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\n', ' ')

/** One table row for each field of an object, including nested fields, named by its full path. */
const listFields = (schema: Schema, prefix: string): readonly (readonly string[])[] =>
  Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    const optional = schema.required?.includes(name) ? '' : ', may be absent'
    const own = [`\`${prefix}${name}\``, describeType(field) + optional, field.description ?? '']
    return [own, ...listNestedFields(field, `${prefix}${name}`)]
  })

const listNestedFields = (field: Schema, path: string): readonly (readonly string[])[] => {
  if (field.items !== undefined) return listNestedFields(field.items, `${path}[]`)
  const either = field.anyOf ?? field.oneOf
  if (field.prefixItems !== undefined) return listNestedFields(field.prefixItems[0]!, `${path}[]`)
  if (either !== undefined)
    return either.flatMap((one) => (one.properties === undefined ? [] : listNestedFields(one, path)))
  if (typeof field.additionalProperties === 'object' && field.properties === undefined)
    return listNestedFields(field.additionalProperties, `${path}.*`)
  return listFields(field, `${path}.`)
}

const describeType = (schema: Schema): string => {
  const { $ref, type, items, prefixItems, anyOf, oneOf, additionalProperties } = schema
  if ($ref !== undefined) {
    const name = $ref.split('/').at(-1)!
    return Object.hasOwn(sharedSchemas, name) ? `[${name}](#${name})` : 'any JSON'
  }
  if (schema.const !== undefined) return `\`${JSON.stringify(schema.const)}\``
  if (schema.enum !== undefined) return schema.enum.map((one) => `\`${JSON.stringify(one)}\``).join(', ')
  const either = anyOf ?? oneOf
  if (either !== undefined) return [...new Set(either.map(describeType))].join(' or ')
  if (prefixItems !== undefined) return `[${prefixItems.map(describeType).join(', ')}]`
  if (items !== undefined) return `list of ${describeType(items)}`
  if (type === 'object' && typeof additionalProperties === 'object' && !schema.properties)
    return `object of ${describeType(additionalProperties)} by name`
  return [type ?? 'any JSON'].flat().join(' or ')
}

/** An option in the text of `--help`, with the lines that continue its description. */
const OPTION = /^ {2}(?:-\w, | {4})?(--[\w-]+).*\n(?: {10,}.*\n)*/gm

/**
 * Formats a command's help without the options that an earlier command has explained in the same words.
 * @param seen maps the text of each such option to that command
 */
const formatCommand = (name: string, help: string, seen: Map<string, string>): string => {
  const shared = new Map<string, string[]>()
  const own = `${help}\n`
    .replace(OPTION, (text, option: string) => {
      // The help breaks lines within words.
      const words = text.replaceAll(/\s/g, '')
      const other = seen.get(words)
      if (other === undefined) seen.set(words, name)
      else shared.set(other, [...(shared.get(other) ?? []), `\`${option}\``])
      return other === undefined ? text : ''
    })
    .replaceAll(/^[A-Z].*:\n(\n|$(?!\n|.))/gm, '')
  const others = [...shared].map(
    ([other, options]) => `Options shared with [${other}](#schism-${other}): ${options.join(', ')}.`,
  )
  return [`## schism ${name}`, `\`\`\`\n${own.trimEnd()}\n\`\`\``, ...others].join('\n\n')
}

/** The content of docs/reference/commands.md. */
export const generateCommandsPage = async (): Promise<string> => {
  const helps = Object.entries(commands).map(async ([name, load]) => {
    const command = await load()
    const signal = new AbortController().signal
    const cli = createParser([name, '--help'], { known: [command], signal, done: () => {} })
    const help = await new Promise<string>((done) => {
      void cli.parse([name, '--help'], {}, (_error, _args, output) => done(output))
    })
    return { name, help: help.trimEnd() }
  })
  const seen = new Map<string, string>()
  const sections = (await Promise.all(helps)).map(({ name, help }) => formatCommand(name, help, seen))
  return `${['# Commands', COMMANDS_INTRO, `\`\`\`\n${await formatOverview()}\n\`\`\``, ...sections].join('\n\n')}\n`
}

const COMMANDS_INTRO = [
  'This page contains the output of `schism --help` and of `schism COMMAND --help`.',
  'It explains an option only for the first command that has it.',
  '',
  '- Where a command expects a run, give its ID, the beginning or end of the ID, `latest`, the folder of a run or a finding,',
  '  a finding of a campaign (`F1`), or the name of a [known bug](known-bugs.md).',
  '- [JSON output](json.md) describes the output of `--json`, and [What a run does](../concepts/runs.md#exit-codes) the exit codes.',
].join('\n')
