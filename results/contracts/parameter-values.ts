/**
 * The schema of a run's parameters in files. Separate from the parameter table, so that the CLI starts without loading
 * zod.
 */
import { z } from 'zod'
import { describeValidValues, type OptionDeclaration, type OptionValue } from '../../checkers/core/options.ts'
import { backendNames } from './backends.ts'
import {
  isStartDate,
  type ParameterName,
  type RunParameters,
  runParameters,
  START_DATE_PROBLEM,
} from './run-parameters.ts'

type Table = typeof runParameters

type Stored<D extends OptionDeclaration> = D extends { readonly default: unknown }
  ? z.ZodDefault<z.ZodType<OptionValue<D>, OptionValue<D>>>
  : z.ZodExactOptional<z.ZodType<OptionValue<D>, OptionValue<D>>>

const makeSchema = (declaration: OptionDeclaration): z.ZodType => {
  const error = `expected ${describeValidValues(declaration)}`
  if (declaration.type === 'choice') return z.enum(declaration.choices, { error })
  if (declaration.type === 'text') return z.string({ error }).min(1, { error })
  if (declaration.type === 'flag') return z.boolean()
  const number = declaration.type === 'integer' ? z.int({ error }) : z.number({ error })
  return number.min(declaration.min, { error }).max(declaration.max, { error })
}

const declaredShape = Object.fromEntries(
  Object.entries<OptionDeclaration>(runParameters).map(([name, declaration]) => {
    const schema = makeSchema(declaration)
    const { default: usual } = declaration
    return [name, usual === undefined ? schema.exactOptional() : schema.default(usual)]
  }),
) as { readonly [Name in ParameterName]: Stored<Table[Name]> }

/** The parameters as they are stored in files. Parsing fills in the defaults. */
export const parameterValues = z.object({
  ...declaredShape,
  faults: z.array(z.string()).readonly().default([]),
  backend: z.enum(backendNames).exactOptional(),
  startDate: z.string().refine(isStartDate, { error: START_DATE_PROBLEM }).exactOptional(),
  /** The types of the expected anomalies, separated by commas; empty for any. */
  expect: z.string().exactOptional(),
  seed: declaredShape.seed.unwrap(),
}) satisfies z.ZodType<RunParameters>
