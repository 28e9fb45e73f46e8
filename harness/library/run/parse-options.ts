/** Validates a call's options, since JavaScript callers have no type checks, and converts them for the commands. */
import { z } from 'zod'
import { type OptionDeclaration, type OptionValue, parseOption } from '../../../checkers/core/options.ts'
import {
  type ParameterName,
  parameterNames,
  parseParameter,
  type RunParameters,
  toConfigName,
} from '../../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { entrySystem, parseSettings, plugInOptions, schemaFromParser } from '../../commands/ci/config.ts'
import { optionRanges } from '../../commands/ranges.ts'
import type { HuntOptions, ReplayOptions, ShrinkOptions, TestOptions } from './options.ts'

/** Like `schemaFromParser`, but the error message quotes the invalid value, because the caller may have computed it. */
const parsedWithQuotedValue: typeof schemaFromParser = (parse) =>
  schemaFromParser((text) => {
    const parsed = parse(text)
    return 'value' in parsed || text === '' ? parsed : { problem: `${parsed.problem}, found ${text}` }
  })

const within = <D extends Omit<OptionDeclaration, 'summary'>>(range: D) =>
  parsedWithQuotedValue<OptionValue<D & OptionDeclaration>>((text) =>
    parseOption({ ...range, summary: '' } as OptionDeclaration, text),
  ).optional()

const text = z.string().min(1).optional()
const flag = z.boolean().optional()

const common = {
  store: text,
  plugIns: z.array(z.string().min(1)).optional(),
  options: plugInOptions.default({}),
  budget: within(optionRanges.timeLimit),
  jobs: within(optionRanges.jobs),
  checkTimeout: within(optionRanges.timeLimit),
  memory: within(optionRanges.memory),
}
export type CommonSettings = z.output<z.ZodObject<typeof common>>

const minimizing = {
  shrink: within(optionRanges.timeLimit),
  shrinkRuns: within(optionRanges.shrinkRuns),
  keep: text,
}
const recorded = { ...common, system: entrySystem.optional(), workload: text }

/** Converts a list of fault names to the comma-separated form of `--faults`. An empty list becomes `none`. */
const joinList = (value: unknown): unknown => (Array.isArray(value) ? value.join(',') || 'none' : value)

const parameterField = (name: ParameterName) => {
  const one = parsedWithQuotedValue((text) => parseParameter(name, text))
  return (name === 'faults' ? z.preprocess(joinList, one) : one).optional()
}

/**
 * Creates the options parser for one function such as `runTest`. The types ensure that the schema's fields match
 * `Options`.
 */
const parserFor =
  <Options>(call: string) =>
  <Fields extends { readonly [Name in keyof Options]?: z.ZodType } & z.ZodRawShape>(
    names: readonly ParameterName[],
    fields: Fields,
  ) =>
  (given: unknown) => {
    const ofRun = Object.fromEntries(names.map((name) => [toConfigName(name), parameterField(name)]))
    const all: z.ZodRawShape = { ...ofRun, ...fields }
    const parsed = parseSettings(call, z.strictObject(all), given, () => all)
    const { system } = parsed as { readonly system?: z.output<typeof entrySystem> }
    const values = Object.fromEntries(names.map((name) => [name, parsed[toConfigName(name)]]))
    const parameters = { ...omitUndefined({ promise: system?.promise }), ...omitUndefined(values) }
    return {
      ...(parsed as z.output<z.ZodObject<Fields>>),
      parameters: parameters as Partial<RunParameters>,
    }
  }

export const parseTestOptions = parserFor<TestOptions>('runTest')(parameterNames, {
  ...common,
  system: entrySystem,
  plan: text,
  runs: within(optionRanges.storedRuns),
  stopOnViolation: flag,
  keepCluster: flag,
})

export const parseHuntOptions = parserFor<HuntOptions>('hunt')(parameterNames, {
  ...common,
  ...minimizing,
  system: entrySystem,
  plan: text,
  runs: within(optionRanges.runs),
  seeds: text,
  level: z.literal([0, 1, 2, 3]).optional(),
  all: flag,
})

export const parseShrinkOptions = parserFor<ShrinkOptions>('shrink')(['backend', 'image'], {
  ...recorded,
  ...minimizing,
})

export const parseReplayOptions = parserFor<ReplayOptions>('replay')(
  ['backend', 'image', 'systemVersion', 'promise', 'expect'],
  { ...recorded, runs: within(optionRanges.storedRuns), seeds: text, control: flag },
)
