/**
 * The parameters of a run, each stated once. From this table follow the options of `schism test`, the entries of `schism.config.ts`, the
 * fields of `run.json` and of findings, the command that repeats a run, and the table in docs/ci.md.
 *
 * To add a parameter, add an entry here and read `run.NAME` where it takes effect. Older files that lack it get its default.
 */
import { z } from 'zod'
import { durationMs } from './duration.ts'

interface Parameter {
  /** What a user may give: text or a flag on the command line, also a number in `schism.config.ts`. Becomes what is stored. */
  readonly given: z.ZodType
  /** What `run.json` and findings hold, with the default. */
  readonly stored: z.ZodType
  readonly about: string
  /** A letter for the command line. */
  readonly alias?: string
  /** The default in words, where it depends on other things. */
  readonly usually?: string
}

const whole = (from: number, to: number) => {
  const error = `expected a whole number from ${from} to ${to}`
  return z.int({ error }).min(from, { error }).max(to, { error })
}

const number = (from: number, to: number) => {
  const error = `expected a number from ${from} to ${to}`
  return z.number({ error }).min(from, { error }).max(to, { error })
}

/** Stored as a number of units; the parameter's name ends with the unit. */
const duration = (unit: 'S' | 'Ms', from: string, to: string) => {
  const unitMs = unit === 'S' ? 1000 : 1
  const error = `expected a duration from ${from} to ${to}, such as 30s or 5m`
  const [least, most] = [durationMs(from)!, durationMs(to)!]
  return z.union([z.number(), z.string()], { error }).transform((value, context) => {
    const ms = durationMs(value)
    if (ms !== undefined && ms >= least && ms <= most) return ms / unitMs
    context.addIssue({ code: 'custom', message: error })
    return z.NEVER
  })
}

const clientPlacements = ['spread', 'pairs', 'together'] as const

/** The number of the node that a client uses, counting only nodes that serve clients. */
export const placeClient = (
  client: number,
  placement: (typeof clientPlacements)[number],
  nodes: number,
): number => {
  const place = { spread: client, pairs: Math.floor(client / 2), together: 0 }
  return place[placement] % nodes
}

const listOf = (text: string): string[] => text.split(',').filter((part) => part !== '')

/** Reads `p50=400ms,max=1s` as ms by quantile; a duration alone is the maximum. Undefined for another text. */
export const parseLatencyGoals = (text: string): Readonly<Record<string, number>> | undefined => {
  const goals = text.split(',').map((part) => {
    const [, quantile = 'max', limit = ''] =
      /^(?:(p50|p99|max)=)?([\d.]+m?s)$/.exec(part.replace('median', 'p50')) ?? []
    return [quantile, limit === '' ? undefined : durationMs(limit)]
  })
  return goals.some(([, ms]) => ms === undefined) ? undefined : Object.fromEntries(goals)
}

export const LARGEST_SEED = 2 ** 31 - 1

/** In the order in which the command that repeats a run has them. */
export const runParameters = {
  workload: {
    given: z.string(),
    stored: z.string().exactOptional(),
    about: 'what clients do: a workload from "schism list", or a file such as ./my-workload.ts',
    alias: 'w',
    usually: 'the first one that the system supports',
  },
  promise: {
    given: z.string(),
    stored: z.string().exactOptional(),
    about: 'guarantee to check, such as linearizable, snapshot-isolation or eventual',
    usually: "the vendor's; for your own system, linearizable",
  },
  template: {
    given: z.string(),
    stored: z.string().exactOptional(),
    about: 'predefined fault schedule: NAME or NAME:key=value,… (see "schism list")',
    alias: 't',
  },
  lenientFaults: {
    given: z.boolean(),
    stored: z.boolean().default(false),
    about: 'continue with a warning if a fault has no effect',
  },
  faults: {
    given: z.string().transform((text) => listOf(text).filter((name) => name !== 'none')),
    stored: z.array(z.string()).readonly().default([]),
    about: 'faults to inject, separated by commas; none for a quiet run',
    alias: 'f',
    usually: 'none',
  },
  faultIntervalS: {
    given: duration('S', '100ms', '1h'),
    stored: z.number().exactOptional(),
    about: 'mean length of a fault; the pauses between faults are a little shorter',
    usually: '8s, less in short runs',
  },
  cluster: {
    given: z.enum(['docker', 'sim', 'vm']),
    stored: z.enum(['docker', 'sim', 'vm']).exactOptional(),
    about:
      'docker; sim to simulate a reference system; vm for containers in a machine that replays exactly',
    usually: 'docker if an engine answers',
  },
  nodes: {
    given: whole(1, 99),
    stored: z.int().exactOptional(),
    about: 'number of nodes',
    usually: "the system's own",
  },
  timeLimitS: {
    given: duration('S', '1s', '24h'),
    stored: z.number().default(60),
    about: 'duration of the test, such as 90s or 5m',
  },
  quietTimeS: {
    given: duration('S', '1s', '24h'),
    stored: z.number().exactOptional(),
    about: 'time without faults at the end of the test, in which the system must recover',
    usually: 'none',
  },
  rate: {
    given: number(0.1, 1_000_000),
    stored: z.number().default(200),
    about: 'operations per second, for all clients together',
  },
  concurrency: {
    given: whole(1, 10_000),
    stored: z.int().default(10),
    about: 'number of concurrent clients',
  },
  placement: {
    given: z.enum(clientPlacements),
    stored: z.enum(clientPlacements).default('spread'),
    about:
      'nodes that clients use: spread (one node after the other), pairs (every two clients share a node) or together (all ' +
      'use the first node)',
    usually: 'spread',
  },
  operationTimeoutMs: {
    given: duration('Ms', '10ms', '1h'),
    stored: z.number().default(3000),
    about: 'timeout of an operation; after it the outcome is unknown',
  },
  recoveryTimeoutMs: {
    given: duration('Ms', '100ms', '1h'),
    stored: z.number().exactOptional(),
    about: 'time in which the system must serve again at the end of the run',
    usually: '60s for most systems, 30s for programs',
  },
  systemVersion: {
    given: z.string(),
    stored: z.string().exactOptional(),
    about:
      'version of the system (see "schism list"), for all nodes or by node: n1=3.4.23,n2=3.5.30',
    usually: "the system's usual one",
  },
  image: {
    given: z.string(),
    stored: z.string().exactOptional(),
    about: 'container image to test, for all nodes or by node',
    usually: 'built from Debian packages',
  },
  expect: {
    given: z
      .string()
      .regex(/^violation(:|$)/, 'expected violation or violation:ANOMALY')
      .transform((text) => text.slice('violation:'.length)),
    stored: z.string().exactOptional(),
    about: 'violation[:anomaly]: succeed only if the run finds this',
  },
  expectLatency: {
    given: z
      .string()
      .refine(
        (text) => parseLatencyGoals(text) !== undefined,
        'expected limits such as p50=400ms,p99=500ms,max=1s',
      ),
    stored: z.string().exactOptional(),
    about:
      'limits for the latency, such as p50=400ms,max=1s; for broadcast and g-set: the stable latency',
  },
  expectMessagesPerOp: {
    given: number(0, 1_000_000),
    stored: z.number().exactOptional(),
    about: 'with --program: limit for the messages between servers per operation',
  },
  expectAvailability: {
    given: number(0, 1),
    stored: z.number().exactOptional(),
    about: 'share of the operations that must get an answer, from 0 to 1',
  },
  seed: {
    given: whole(0, LARGEST_SEED),
    stored: z.int(),
    about: 'seed of all random choices',
    usually: 'random',
  },
} as const satisfies Readonly<Record<string, Parameter>>

type Parameters = typeof runParameters
export type ParameterName = keyof Parameters
export const parameterNames = Object.keys(runParameters) as readonly ParameterName[]

/** The parameters as `run.json` has them; filled with the defaults when it parses. */
export const runSpec = z.object(
  Object.fromEntries(parameterNames.map((name) => [name, runParameters[name].stored])) as {
    readonly [Name in ParameterName]: Parameters[Name]['stored']
  },
)
export type RunSpec = z.output<typeof runSpec>

/** The default of a parameter as help and docs show it; undefined for a flag. */
export const usualValue = (name: ParameterName): string | undefined => {
  const { stored, ...more } = runParameters[name]
  if ('usually' in more) return more.usually
  const value: unknown = stored instanceof z.ZodDefault ? stored.def.defaultValue : undefined
  if (typeof value !== 'number') return undefined
  return name.endsWith('Ms') ? `${value / 1000}s` : name.endsWith('S') ? `${value}s` : `${value}`
}

/**
 * The name as `schism.config.ts` has it, without its unit: the value says its unit itself. Records already have a `version` of
 * their format.
 */
export type EntryName<Name extends string = ParameterName> = Name extends 'systemVersion'
  ? 'version'
  : Name extends `${infer Plain}Ms`
    ? Plain
    : Name extends `${infer Plain}S`
      ? Plain
      : Name
export const entryName = <Name extends string>(name: Name): EntryName<Name> =>
  (name === 'systemVersion' ? 'version' : name.replace(/(Ms|S)$/, '')) as EntryName<Name>

/** The name of the option on the command line, without its dashes. */
export const optionName = (name: ParameterName): string =>
  entryName(name).replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)

/** The options that ask for these parameters, one word or pair of words each. */
export const optionsFor = (spec: Partial<RunSpec>): readonly (readonly string[])[] =>
  parameterNames.flatMap((name) => {
    const value = spec[name]
    if (value === undefined || value === false || name === 'expect') return []
    const option = `--${optionName(name)}`
    if (value === true) return [[option]]
    if (Array.isArray(value)) return value.length === 0 ? [] : [[option, value.join(',')]]
    return [[option, String(name.endsWith('Ms') ? Number(value) / 1000 : value)]]
  })

/** Records of earlier versions named some parameters otherwise. */
export const withCurrentNames = (record: unknown): unknown => {
  if (typeof record !== 'object' || record === null || !('unheldFaults' in record)) return record
  const { unheldFaults, ...rest } = record
  return { ...rest, lenientFaults: unheldFaults === 'warn' }
}
