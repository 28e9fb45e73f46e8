/** Schemas for the single values of a compose file. Any of them may be a text, because it may come from a variable. */
import { z } from 'zod'
import { messageOf } from '../../base/errors.ts'
import { parseAssignments } from './long-forms.ts'
import { splitWords } from './words.ts'

/** YAML would change an unquoted `0755` or `1.10`, so docker compose asks for quotes. */
export const text = z.string({ error: 'expected text; put a number, true or false in quotes' })

export const textOrNumber = z.union([z.string(), z.number()], { error: 'expected text or a number' }).transform(String)

/** An empty text, as an unset variable gives it, counts as absent. */
export const setting = text.transform((found) => found || undefined).optional()

export const flag = z.union(
  [z.boolean(), z.stringbool({ truthy: ['true', 'yes', 'y', 'on'], falsy: ['false', 'no', 'n', 'off'] })],
  {
    error: 'expected true or false',
  },
)

/** Parses a number or a text that matches the pattern. */
const matching = (pattern: RegExp, expected: string) =>
  z
    .union([z.string(), z.number(), z.bigint()], { error: `expected ${expected}` })
    .transform(String)
    .pipe(z.string().regex(pattern, { error: `expected ${expected}` }))

export const integer = matching(/^[-+]?\d+$/, 'an integer').transform(Number)

/** A file mode. YAML has already parsed a bare `0440` as octal. */
export const fileMode = z
  .union([z.number(), z.string().transform((digits) => Number(`0o${digits.replace(/^0o/, '')}`))])
  .refine((mode) => Number.isInteger(mode) && mode >= 0 && mode <= 0o7777, {
    error: 'expected a file mode such as 0440',
  })

const SIZE = /^(\+?(?:\d+\.?\d*|\.\d+)) ?(?:b|([kmgtp])(?:i?b)?)?$/i

/** All units are powers of 1024. */
export const sizeBytes = matching(SIZE, 'a size such as 64m or 1GiB').transform((found) => {
  const [, count, unit = 'b'] = SIZE.exec(found)!
  return Math.trunc(Number(count) * 1024 ** 'bkmgtp'.indexOf(unit.toLowerCase()))
})

const UNITS_NS = { ns: 1, us: 1e3, µs: 1e3, μs: 1e3, ms: 1e6, s: 1e9, m: 6e10, h: 3.6e12, d: 8.64e13, w: 6.048e14 }
const DURATION_PART = String.raw`(\d+(?:\.\d*)?|\.\d+)(${Object.keys(UNITS_NS).join('|')})`

/** A duration as Go writes it, or with days and weeks. */
export const durationMs = z
  .string({ error: 'expected a duration such as 5s or 1m30s' })
  .regex(new RegExp(String.raw`^\+?(0|(${DURATION_PART})+)$`), { error: 'expected a duration such as 5s or 1m30s' })
  .transform((found) => {
    const parts = [...found.matchAll(new RegExp(DURATION_PART, 'g'))]
    const partsNs = parts.map(([, count, unit]) => Math.round(Number(count) * UNITS_NS[unit as keyof typeof UNITS_NS]))
    return Math.ceil(partsNs.reduce((sum, ns) => sum + ns, 0) / 1e6)
  })

const splitCommand = (line: string, context: z.RefinementCtx): string[] => {
  try {
    return splitWords(line)
  } catch (error) {
    context.addIssue(`expected a shell command: ${messageOf(error)}`)
    return []
  }
}

/** A list of arguments, or a text that is split into them. Without a value, that of the image applies. */
export const command = z
  .union([z.string().transform(splitCommand), z.array(text)], { error: 'expected text or a list of words' })
  .nullable()
  .transform((words) => words ?? undefined)
  .optional()

const scalar = z.union([z.string(), z.number(), z.bigint(), z.boolean()], {
  error: 'expected text, a number or true or false',
})

const assignment = text.regex(/^(?![^=]*\s(=|$))/, { error: 'expected NAME=value, without a space after the name' })

/** `NAME: value`, or a list of `NAME=value`. Missing values come from schism's environment. */
export const assignments = z.union(
  [z.record(z.string(), scalar.transform(String).nullable()), z.array(assignment).transform(parseAssignments)],
  { error: 'expected NAME: value or a list of NAME=value' },
)

const HOST = /^([^:=]+)[:=]([^=]*)$/

const formatHost = (name: string, address: string): string => `${name}:${address.replace(/^\[(.+)\]$/, '$1')}`

/** `NAME:ADDRESS` lines for a hosts file. */
export const hosts = z.union([
  z.array(text.regex(HOST, { error: 'expected NAME=ADDRESS' })).transform((lines) =>
    lines.flatMap((line) => {
      const [, name, addresses] = HOST.exec(line)!
      return addresses!.split(',').map((address) => formatHost(name!, address))
    }),
  ),
  z
    .record(z.string(), z.union([z.string(), z.array(text)]))
    .transform((found) =>
      Object.entries(found).flatMap(([name, at]) => [at].flat().map((one) => formatHost(name, one))),
    ),
])
