/**
 * The configuration of `schism ci`: a matrix of runs, and their budget. An entry is the product of its lists. A single
 * value counts as a list of one, so an entry of single values is one run. Field names equal the options of `schism
 * test`.
 */

import { z } from 'zod'
import { parseOption } from '../../../checkers/core/options.ts'
import {
  type EntryName,
  MAX_SEED,
  type ParameterName,
  parameterNames,
  parseParameter,
  type RunParameters,
  runParameters,
  toConfigName,
} from '../../../results/contracts/run-parameters.ts'
import { composeSystem, hostsSystem, programSystem, sshSystem } from '../../../results/contracts/user-system.ts'
import { UsageError } from '../../base/errors.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { WorkloadName } from '../../plugin/names.ts'
import { formatFirstIssue } from '../../run/schedule/check.ts'

type OneOrMore<T extends z.ZodType> = z.ZodType<readonly z.output<T>[], z.input<T> | readonly z.input<T>[]>

/** Accepts a value or a list; returns a list. */
const oneOrMore = <T extends z.ZodType>(one: T): OneOrMore<T> =>
  z.union([one.transform((value) => [value]), z.array(one).min(1)]) as unknown as OneOrMore<T>

/** Builds a schema from the parser of a command-line option. The value may be a string, a number or a boolean. */
export const schemaFromParser = <Value>(parse: (text: string) => { value: unknown } | { problem: string }) =>
  z.unknown().transform((given, context) => {
    const isPlain = ['string', 'number', 'boolean'].includes(typeof given)
    const parsed = parse(isPlain ? String(given) : '')
    if ('value' in parsed) return parsed.value as Value
    context.addIssue({ code: 'custom', message: parsed.problem })
    return z.NEVER
  })

const budget = { type: 'duration', unit: 'ms', min: 1, max: 24 * 86_400_000, summary: '' } as const

const duration = schemaFromParser((text) => parseOption(budget, text)) as z.ZodType<number, string | number>

/** A time, a level of the systematic search, or both. */
const huntLimit = schemaFromParser((text) => {
  const [, level, rest = ''] = /^(?:level[ -]?([0-3])(?:[ ,]+|$))?(.*)$/s.exec(text)!
  const time = parseOption(budget, rest)
  if (level && rest === '') return { value: { level: Number(level) } }
  return 'value' in time
    ? { value: { budgetMs: time.value, ...(level && { level: Number(level) }) } }
    : { problem: 'expected a time such as 10m, one of level-0 to level-3, or both, as in level-0,10m' }
}) as z.ZodType<{ readonly level?: 0 | 1 | 2 | 3; readonly budgetMs?: number }, string | number>

const whole = ({ min, max }: { readonly min: number; readonly max: number }) => z.number().int().min(min).max(max)

const seed = whole({ min: 0, max: MAX_SEED })

const promise = { promise: z.string().exactOptional() }
const systemKinds = [
  composeSystem.extend({
    compose: oneOrMore(z.string()),
    services: oneOrMore(z.string()),
    clientServices: oneOrMore(z.string()).exactOptional(),
    ...promise,
  }),
  programSystem.extend(promise),
  hostsSystem.extend({ hosts: oneOrMore(z.string()), ...promise }),
  sshSystem.extend({
    hosts: oneOrMore(z.string()),
    ports: oneOrMore(z.union([z.string(), z.int().transform(String)])),
    ...promise,
  }),
] as const

/**
 * The `system` field of an entry. A user's system may include a `promise`, which is split off because it is a run
 * parameter.
 */
export const entrySystem = z.union([z.string(), ...systemKinds]).transform((system) => {
  if (typeof system === 'string') return { given: system, promise: undefined }
  const { promise, ...given } = system
  return { given, promise }
})

export type WrittenSystem = z.input<typeof entrySystem>

/** The type that a configuration file may use for a parameter. */
export type Written<Name extends ParameterName, D = (typeof runParameters)[Name]> = Name extends 'workload'
  ? WorkloadName | `${string}/${string}`
  : D extends { readonly choices: readonly (infer Choice)[] }
    ? Choice
    : D extends { readonly type: 'flag' }
      ? boolean
      : D extends { readonly type: 'text' }
        ? string
        : D extends { readonly type: 'duration' }
          ? string | number
          : number

/** Schemas for all run parameters except the seed. Each accepts a list, which creates one run per value. */
const parameterFields = Object.fromEntries(
  parameterNames
    .filter((name) => name !== 'seed')
    .map((name) => {
      const one = schemaFromParser((text) => parseParameter(name, text))
      return [toConfigName(name), oneOrMore(one).optional()]
    }),
) as unknown as {
  readonly [Name in Exclude<ParameterName, 'seed'> as EntryName<Name>]: z.ZodOptional<
    OneOrMore<z.ZodType<NonNullable<RunParameters[Name]>, Written<Name>>>
  >
}

/** Options of the system and the workload. */
export const plugInOptions = z.record(
  z.string(),
  z.union([z.string(), z.number(), z.boolean()]).transform((value) => String(value)),
)

const entryFields = {
  /**
   * A system from `schism list`, the path of a file that exports one, services of a compose file, a program, or hosts.
   */
  system: oneOrMore(entrySystem),
  ...parameterFields,
  /** Files that export your own faults, checkers, workloads or templates, as for `--plug-in`. */
  plugIns: oneOrMore(z.string()).optional(),
  /** Schedule files, as for `--plan`. */
  plan: oneOrMore(z.string()).optional(),
  /** The number of seeds, starting at the first seed, or a list of seeds. */
  seeds: z.union([whole({ min: 1, max: 100_000 }), z.array(seed).min(1)]).optional(),
  options: plugInOptions.optional(),
  /** Hunts for a time such as `'10m'`, or to the end of `'level-1'`. The other fields then narrow the search. */
  hunt: huntLimit.optional(),
}

const entry = z.strictObject(entryFields)
export type MatrixEntry = z.infer<typeof entry>

const configFields = {
  runs: z.array(entry).default([]),
  /** Folders of findings to check first. Default: `findings`, if it exists. */
  findings: oneOrMore(z.string()).optional(),
  /** Time limit for all cases; default: none. */
  budget: duration.optional(),
  /** Number of parallel cases. Default: one per core in simulations, one with containers. */
  jobs: whole({ min: 1, max: 256 }).optional(),
  /** Retries after an infrastructure failure. */
  retries: whole({ min: 0, max: 20 }).default(2),
  /** How often to repeat the schedule of a violation. */
  again: whole({ min: 0, max: 1000 }).default(3),
  /** The first seed of entries that give only a number of seeds. */
  seed: seed.default(1),
  /**
   * Default backend for entries. `auto`: containers if an engine is available, otherwise the simulation if possible.
   */
  backend: z.enum([...runParameters.backend.choices, 'auto']).default('auto'),
}

const config = z
  .strictObject(configFields)
  .refine(({ runs, findings }) => runs.length > 0 || findings !== undefined, 'expected runs or findings')
export type CiConfig = z.infer<typeof config>
/** A configuration file's content, in which fields with defaults are optional. */
export type CiOptions = z.input<typeof config>

/**
 * Validates a configuration.
 * @param source the file name, used as the prefix of error messages
 * @throws UsageError for the first problem
 */
export const readConfig = (source: string, found: unknown): CiConfig =>
  parseSettings(source, config, found, (place) => (place[0] === 'runs' ? entryFields : configFields))

/** Gives each hunt the limit of `--hunt`. @throws UsageError */
export const withHuntLimit = (written: CiConfig, text: string | undefined): CiConfig => {
  if (text === undefined) return written
  const { data: hunt, error } = huntLimit.safeParse(text)
  if (error) throw new UsageError(`--hunt ${text}: ${error.issues[0]!.message}`)
  if (!written.runs.some((one) => one.hunt)) throw new UsageError('--hunt: found no entry with "hunt", expected one')
  return { ...written, runs: written.runs.map((one) => (one.hunt ? { ...one, hunt } : one)) }
}

/**
 * Validates settings that a user has written.
 * @param fieldsAt returns the valid fields at a path (except inside `system`), to suggest one for a mistyped key
 * @throws UsageError for the first problem
 */
export const parseSettings = <T>(
  source: string,
  schema: z.ZodType<T>,
  found: unknown,
  fieldsAt: (place: readonly PropertyKey[]) => object,
): T => {
  const result = schema.safeParse(found)
  if (result.success) return result.data
  const unknown = unknownKey(result.error.issues, [])
  if (unknown === undefined) throw new UsageError(`${source}: ${formatFirstIssue(result.error)}`)
  const { place, key } = unknown
  const ofSystem = [...new Set(systemKinds.flatMap(({ shape }) => Object.keys(shape)))]
  const known = place.includes('system') ? ofSystem : Object.keys(fieldsAt(place))
  const hint =
    known.includes('system') && ofSystem.includes(key)
      ? `; it belongs in the system, as in system: { ${key}: … }`
      : Object.hasOwn(entryFields, key) && fieldsAt(place) === configFields
        ? `; it belongs in a run, as in runs: [{ ${key}: … }]`
        : formatDidYouMean(key, known)
  throw new UsageError(`${source}: ${[...place, key].join('.')}: unknown${hint}`)
}

interface UnknownKey {
  readonly place: readonly PropertyKey[]
  readonly key: string
}

/** Finds the first unknown key, also within unions. */
const unknownKey = (issues: readonly z.core.$ZodIssue[], around: readonly PropertyKey[]): UnknownKey | undefined => {
  for (const issue of issues) {
    const place = [...around, ...issue.path]
    if (issue.code === 'unrecognized_keys') return { place, key: issue.keys[0]! }
    if (issue.code !== 'invalid_union') continue
    const inner = unknownKey(issue.errors.flat(), place)
    if (inner !== undefined) return inner
  }
  return undefined
}
