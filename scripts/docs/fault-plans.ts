/**
 * Generates the TypeScript type of each fault's plan from its schema, for `schism/cluster`. The types are generated
 * because code in harness/ is not allowed to import from nemesis/.
 */
import { z } from 'zod'
import type { Catalog } from '../../harness/base/catalog.ts'
import { targets } from '../../harness/run/schedule/targets.ts'
import { linksSchema } from '../../nemesis/network/links.ts'

type Schema = z.core.JSONSchema.JSONSchema

const toJson = (schema: z.ZodType): Schema => {
  const { $schema: _, ...json } = z.toJSONSchema(schema, { io: 'input' })
  return json
}

/** Schemas that many plans share. Their types are in `targets.ts`, next to the generated file. */
const named = new Map([
  [JSON.stringify(toJson(targets)), 'Targets'],
  [JSON.stringify(toJson(linksSchema)), 'Links'],
])

const quote = (value: unknown): string => (typeof value === 'string' ? `'${value}'` : String(value))

/** Formats a JSON Schema as a TypeScript type. @param indent the indentation of the line on which the type begins */
const formatType = (schema: Schema, indent: string): string => {
  const name = named.get(JSON.stringify(schema))
  if (name !== undefined) return name
  const branches = schema.anyOf ?? schema.oneOf
  if (branches?.some(({ type }) => type === 'object'))
    return branches.map((one) => `\n${indent}  | ${formatType(one, `${indent}    `)}`).join('')
  if (branches !== undefined) return branches.map((one) => formatType(one, indent)).join(' | ')
  if ('const' in schema) return quote(schema.const)
  if (schema.enum !== undefined) return schema.enum.map(quote).join(' | ')
  if (schema.type === 'array') return `readonly ${formatType(schema.items as Schema, indent)}[]`
  if (schema.type === 'integer') return 'number'
  if (schema.type !== 'object') return String(schema.type)
  if (schema.properties === undefined)
    return `Readonly<Record<string, ${formatType(schema.additionalProperties as Schema, indent)}>>`
  const fields = Object.entries(schema.properties).map(([key, field]) => {
    const mark = schema.required?.includes(key) ? '' : '?'
    return formatField(`${key}${mark}`, field as Schema, `${indent}  `)
  })
  return ['{', ...fields, `${indent}}`].join('\n')
}

const formatField = (key: string, schema: Schema, indent: string): string =>
  `${indent}readonly ${key}: ${formatType(schema, indent)}`.replace(': \n', ':\n')

/** Formats the plan of a fault, or refers to the first fault that has the same. */
const formatPlan = (name: string, faults: Catalog['faults']): string => {
  const describe = (one: string): string => JSON.stringify(toJson(faults.get(one)!.schema))
  const first = [...faults.keys()].find((other) => describe(other) === describe(name))!
  const key = /\W/.test(name) ? quote(name) : name
  return first === name
    ? formatField(key, toJson(faults.get(name)!.schema), '  ')
    : `  readonly ${key}: FaultPlans[${quote(first)}]`
}

export const generatePlanTypes = ({ faults }: Catalog): string =>
  [
    '/** The plans of the built-in faults. Generated: `npx tsx scripts/docs/generate.ts` */',
    "import type { Links, Targets } from './targets.ts'",
    '',
    '/** The name of each fault, and its settings. `docs/reference/faults.md` explains them. */',
    'export interface FaultPlans {',
    ...[...faults].flatMap(([name, { summary }]) => [
      `  /** ${summary[0]!.toUpperCase()}${summary.slice(1)}. */`,
      formatPlan(name, faults),
    ]),
    ...[...faults].flatMap(([name, { aliases = [] }]) =>
      aliases.flatMap((alias) => [
        `  /** Another name for \`${name}\`. */`,
        `  readonly ${quote(alias)}: FaultPlans[${quote(name)}]`,
      ]),
    ),
    '}',
    '',
  ].join('\n')
