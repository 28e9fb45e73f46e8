/** Describes the `--json` output of every command as a JSON Schema. */
import { z } from 'zod'
import { jsonOutputSchemas, sharedSchemas } from './documents.ts'

type Schema = z.core.JSONSchema.JSONSchema

/** Returns the JSON Schemas of each command's output and of the parts that several outputs share, by name. */
const collectSchemas = (): Readonly<Record<string, Schema>> => {
  for (const [id, part] of Object.entries(sharedSchemas))
    z.globalRegistry.add(part, { ...z.globalRegistry.get(part), id })
  const converted = Object.entries({ ...jsonOutputSchemas, ...sharedSchemas }).map(([name, schema]) => {
    const { $schema, id, $defs, ...own } = z.toJSONSchema(schema, OPTIONS) as Named
    return { name, own, inner: Object.entries($defs ?? {}) }
  })
  // Converting a shared part on its own yields only a `$ref` to its definition, so use the definition instead.
  const own = converted.filter(({ own }) => own.$ref === undefined).map(({ name, own }) => [name, own])
  const inner = converted.flatMap(({ inner }) => inner.map(([name, { id, ...rest }]) => [name, rest]))
  return Object.fromEntries([...inner, ...own]) as Readonly<Record<string, Schema>>
}

type Named = Schema & { readonly $schema?: string; readonly id?: string } & {
  readonly $defs?: Readonly<Record<string, Schema & { readonly id?: string }>>
}

const OPTIONS = { io: 'input', unrepresentable: 'any' } as const

/** Returns the content of dist/json-schema.json. The output of a command is defined at `#/$defs/COMMAND`. */
export const generateJsonSchema = (): string => {
  const $schema = 'https://json-schema.org/draft/2020-12/schema'
  const title = 'output of schism with --json'
  // zod names the schema for arbitrary JSON `__schema0`, because it has no ID. It is renamed to `json` below.
  const text = JSON.stringify({ $schema, title, $defs: collectSchemas() }, null, 2)
  return `${text.replaceAll('__schema0', 'json')}\n`
}
