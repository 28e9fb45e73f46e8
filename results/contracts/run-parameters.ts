/**
 * The parameters of a run, each declared once. This table generates the options of `schism test` and `hunt`, the
 * entries of `schism.config.ts`, the fields of `run.json` and of findings, and the command that repeats a run.
 * Files have the same limits as the command line.
 *
 * To add a parameter, add an entry here and read `run.NAME` where it takes effect.
 */

import { type OptionDeclaration, type OptionValue, parseOption } from '../../checkers/core/options.ts'
import type { BackendName } from './backends.ts'

export const MAX_SEED = 2 ** 31 - 1

export const MAX_NODES = 5000

const clientPlacements = ['spread', 'pairs', 'together'] as const

/** Returns the index of the node that a client connects to, among the nodes that serve clients. */
export const chooseClientNode = (
  client: number,
  placement: (typeof clientPlacements)[number],
  nodes: number,
): number => {
  const place = { spread: client, pairs: Math.floor(client / 2), together: 0 }
  return place[placement] % nodes
}

const latencyLimit = { type: 'duration', summary: '', unit: 'ms', min: 0, max: 86_400_000 } as const

/**
 * Parses `p50=400ms,max=1s` into ms by quantile; a bare duration is the maximum. Undefined if the text is malformed.
 */
export const parseLatencyGoals = (text: string): Readonly<Record<string, number>> | undefined => {
  const goals = text.split(',').map((part) => {
    const [, quantile = 'max', limit = ''] =
      /^(?:(p50|p99|max)=)?([\d.]+m?s)$/.exec(part.replace('median', 'p50')) ?? []
    const parsed = parseOption(latencyLimit, limit)
    return [quantile, 'value' in parsed ? parsed.value : undefined]
  })
  return goals.some(([, ms]) => ms === undefined) ? undefined : Object.fromEntries(goals)
}

type Parameter = OptionDeclaration & {
  /** The one-letter form of the option. */
  readonly alias?: string
}

/** All run parameters, in the order in which the repeat command lists them. A duration's name ends with its unit. */
export const runParameters = {
  workload: {
    type: 'text',
    summary: 'what clients do: a workload from "schism list", or a file such as ./my-workload.ts',
    alias: 'w',
    usually: 'the first one that the system supports',
  },
  promise: {
    type: 'text',
    summary:
      'guarantee to check, such as linearizable, causal, read-your-writes, bounded-staleness:500ms, eventual or ' +
      'snapshot-isolation (see "schism list promises")',
    usually: "the vendor's; for your own system linearizable, or exactly-once for queues",
  },
  template: {
    type: 'text',
    summary: 'predefined fault schedule: NAME or NAME:key=value,… (see "schism list"), or your file',
    alias: 't',
  },
  lenientFaults: {
    type: 'flag',
    summary: 'continue with a warning if a fault has no effect',
    default: false,
  },
  faults: {
    type: 'text',
    summary:
      'faults to inject, separated by commas: names, short forms such as slow:api-db:100ms, or your files; none for a quiet run',
    alias: 'f',
    usually: 'none; partition, slow, pause and kill for a test file',
  },
  faultIntervalS: {
    type: 'duration',
    unit: 's',
    min: 0.1,
    max: 3600,
    summary: 'mean length of a fault; the pauses between faults are a little shorter',
    usually: '8s, less in short runs',
  },
  backend: {
    type: 'choice',
    // `--hosts` implies its backend.
    choices: ['docker', 'sim', 'virtual-time', 'programs'],
    summary:
      'docker for containers; sim to simulate a reference system; virtual-time for real processes that repeat exactly; ' +
      'programs for --program in real time',
    usually: 'docker if an engine answers; for --program, virtual-time if it works here',
  },
  nodes: {
    type: 'integer',
    min: 1,
    max: MAX_NODES,
    summary: 'number of nodes',
    usually: "the system's own",
  },
  timeLimitS: {
    type: 'duration',
    unit: 's',
    min: 1,
    max: 86_400,
    summary: 'duration of a run, such as 90s or 5m',
    default: 60,
  },
  quietTimeS: {
    type: 'duration',
    unit: 's',
    min: 1,
    max: 86_400,
    summary: 'time without faults at the end of a run, in which the system must recover',
    usually: 'none',
  },
  rate: {
    type: 'number',
    min: 0,
    max: 1_000_000,
    summary: 'operations per second, for all clients together',
    default: 200,
  },
  concurrency: {
    type: 'integer',
    min: 1,
    max: 10_000,
    summary: 'number of concurrent clients',
    default: 10,
  },
  placement: {
    type: 'choice',
    choices: clientPlacements,
    summary:
      'nodes that clients use: spread (one node after the other), pairs (every two clients share a node) or ' +
      'together (all use the first node)',
    default: 'spread',
  },
  sessions: {
    type: 'choice',
    choices: ['sticky', 'moving'],
    summary:
      'whether each client stays on its node, or moves to another four times a second and takes its session along',
    usually: 'what the system declares; otherwise moving for a session guarantee such as read-your-writes',
  },
  operationTimeoutMs: {
    type: 'duration',
    unit: 'ms',
    min: 10,
    max: 3_600_000,
    summary: 'timeout of an operation; after it the outcome is unknown',
    default: 3000,
  },
  recoveryTimeoutMs: {
    type: 'duration',
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    summary: 'time in which the system must serve again at the end of a run',
    usually: '60s for most systems, 30s for programs',
  },
  systemVersion: {
    type: 'text',
    summary: 'version of the system (see "schism list"), for all nodes or by node: n1=3.4.23,n2=3.5.30',
    usually: "the system's usual one",
  },
  image: {
    type: 'text',
    summary: 'container image to test, for all nodes or by node',
    usually: 'built from Debian packages',
  },
  acceptFailedRestart: {
    type: 'flag',
    summary: 'accept that your system refuses to start on files that a power failure has torn',
    usually: 'a violation',
  },
  stopsAfter: {
    type: 'choice',
    choices: ['clock', 'membership', 'clock,membership'],
    summary: 'declare that the system stops or aborts on purpose after these faults',
    usually: 'what the system declares; otherwise a panic or a fatal signal is a crash',
  },
  diskRules: {
    type: 'choice',
    choices: ['ext4', 'posix'],
    summary: 'on virtual time, what survives a power failure: what ext4 promises, or only what POSIX does',
    usually: 'ext4',
  },
  startDate: {
    type: 'text',
    summary: 'on virtual time, when the clocks start, as YYYY-MM-DD or YYYY-MM-DDThh:mm:ssZ',
    usually: 'tomorrow for your own containers, so that their certificates are valid; otherwise 2030-01-01',
  },
  assertions: {
    type: 'choice',
    choices: ['on', 'off'],
    summary: 'whether to check the assertions inside the system',
    usually: 'on',
  },
  failOnLog: {
    type: 'text',
    summary: 'regular expression for the lines of a log that are violations, such as "corrupt|diverged"',
    usually: 'reports of sanitizers and race detectors, and failed assertions',
  },
  ignoreLog: {
    type: 'text',
    summary: 'regular expression for the lines of a log that pass; for a report, also a line of its stack trace',
  },
  logFiles: {
    type: 'text',
    summary: 'log files or their folders in the nodes, separated by commas; they are judged like the output',
  },
  keepFiles: {
    type: 'text',
    summary: 'files or folders in the nodes that a failed run keeps, separated by commas',
  },
  expect: {
    type: 'text',
    summary: 'violation[:ANOMALY,…]: succeed only if a run finds this, and no other anomaly',
  },
  expectLatency: {
    type: 'text',
    summary: 'limits for the latency, such as p50=400ms,max=1s; for broadcast and g-set: the stable latency',
  },
  expectMessagesPerOp: {
    type: 'number',
    min: 0,
    max: 1_000_000,
    summary: 'with --program: limit for the messages between servers per operation',
  },
  expectAvailability: {
    type: 'number',
    min: 0,
    max: 1,
    summary: 'share of the operations that must get an answer, from 0 to 1',
  },
  seed: {
    type: 'integer',
    min: 0,
    max: MAX_SEED,
    summary: 'seed of all random choices; with several runs, that of the first',
    usually: 'random',
  },
} as const satisfies Readonly<Record<string, Parameter>>

type Table = typeof runParameters
export type ParameterName = keyof Table
export const parameterNames = Object.keys(runParameters) as readonly ParameterName[]

type WithDefault = {
  [Name in ParameterName]: Table[Name] extends { readonly default: unknown } ? Name : never
}[ParameterName]
type Declared<Names extends ParameterName> = { [Name in Names]: OptionValue<Table[Name]> }

/** The parameters as they are stored in files; `parameter-values.ts` has the schema. */
export type RunParameters = Declared<WithDefault | 'seed'> &
  Partial<Declared<Exclude<ParameterName, WithDefault | 'seed' | 'faults' | 'backend'>>> & {
    faults: readonly string[]
    backend?: BackendName
  }

type Parsed = { readonly value: unknown } | { readonly problem: string }

/** Nanoseconds since 1970 must fit into 63 bits, also with a clock fault. */
export const isStartDate = (text: string): boolean =>
  /^20\d\d-\d\d-\d\d(T\d\d:\d\d:\d\dZ)?$/.test(text) && new Date(text).toJSON()?.startsWith(text.slice(0, 19)) === true

export const START_DATE_PROBLEM = 'expected a day from 2000 to 2099, such as 2030-01-01 or 2030-01-01T23:59:50Z'

/** Parsers for the text parameters that have their own syntax. */
const grammars: Partial<Record<ParameterName, (text: string) => Parsed>> = {
  faults: (text) => ({
    value: text.split(',').filter((name) => name !== '' && name !== 'none'),
  }),
  expect: (text) =>
    /^violation(:|$)/.test(text)
      ? { value: text.slice('violation:'.length) }
      : { problem: 'expected violation or violation:ANOMALY' },
  startDate: (text) => (isStartDate(text) ? { value: text } : { problem: START_DATE_PROBLEM }),
  expectLatency: (text) =>
    parseLatencyGoals(text) === undefined
      ? { problem: 'expected limits such as p50=400ms,p99=500ms,max=1s' }
      : { value: text },
}

/** Parses what a user wrote on the command line or in a configuration. Never throws. */
export const parseParameter = (name: ParameterName, text: string): Parsed => {
  const parsed = parseOption<OptionDeclaration>(runParameters[name], text)
  return 'problem' in parsed ? parsed : (grammars[name]?.(text) ?? parsed)
}

/**
 * A parameter's name in `schism.config.ts`. It has no unit suffix, because the value includes its unit. `version` is
 * called `systemVersion` in records, where `version` is the version of the file format.
 */
export type EntryName<Name extends string = ParameterName> = Name extends 'systemVersion'
  ? 'version'
  : Name extends `${infer Plain}Ms`
    ? Plain
    : Name extends `${infer Plain}S`
      ? Plain
      : Name
export const toConfigName = <Name extends string>(name: Name): EntryName<Name> =>
  (name === 'systemVersion' ? 'version' : name.replace(/(Ms|S)$/, '')) as EntryName<Name>

/** The name of the option on the command line, without its dashes. */
export const toOptionName = (name: ParameterName): string =>
  toConfigName(name).replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)

/** The command-line arguments that set these parameters. `--expect` is omitted, because it does not affect the run. */
export const formatParameters = (parameters: Partial<RunParameters>): readonly string[] =>
  parameterNames.flatMap((name) => {
    const value = parameters[name]
    if (value === undefined || value === false || name === 'expect') return []
    if (name === 'assertions' && value === 'on') return []
    const option = `--${toOptionName(name)}`
    if (value === true) return [option]
    if (Array.isArray(value)) return value.length === 0 ? [] : [option, value.join(',')]
    return [option, String(name.endsWith('Ms') ? Number(value) / 1000 : value)]
  })
