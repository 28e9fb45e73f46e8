/**
 * Options of systems and workloads, which a user sets with `--option name=value`, and parameters of templates.
 * `checkers/core/options.ts` has the kinds of declarations.
 */
import type { OptionDeclaration, OptionValue } from '../../checkers/core/options.ts'

/**
 * An option of a plug-in. It always has a default, because a run records the value of every option.
 * @example
 * { type: 'integer', summary: 'length of the lease', unit: 'ms', min: 1, max: 60_000, default: 2000 }
 * { type: 'choice', summary: 'server for reads', choices: ['leader', 'any'], default: 'leader' }
 */
export type Option = OptionDeclaration & { readonly default: OptionValue }

/** Options by their names, which are in kebab-case. */
export type Options = Readonly<Record<string, Option>>

/** The parsed options that a plug-in receives. Each value has the declared type and is within its range. */
export type OptionValues<O extends Options = Options> = {
  readonly [Name in keyof O]: OptionValue<O[Name]>
}

/** Options as the user writes them, and as `run.json` and findings store them. */
export type OptionTexts = Readonly<Record<string, string>>
