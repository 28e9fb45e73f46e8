/**
 * Helpers for declarations. The `define…` functions check a plug-in against its own declarations: the names and types
 * of its options, and the calls of each data type. They return it under the general type that the harness uses, marked
 * with its kind, by which schism finds it among the exports of a user's file.
 */

import type { Json } from '../checkers/shared/fault-events.ts'
import type { Ability } from './plugin/capabilities/abilities.ts'
import type { DataType, DataTypes } from './plugin/data-types.ts'
import type { Fault, FaultDeclaration } from './plugin/fault.ts'
import type { Options, OptionValues } from './plugin/options.ts'
import type { System } from './plugin/system.ts'
import type { Template } from './plugin/template.ts'
import type { Workload } from './plugin/workload.ts'

type DefinitionKind = 'simulation' | 'workload' | 'fault' | 'template' | 'checker'

/** From the global registry, because a user's file may get another copy of this module. */
const KIND = Symbol.for('schism.definition')

export const asDefinition = <T extends object>(kind: DefinitionKind, plugIn: T): T => ({
  ...plugIn,
  [KIND]: kind,
})

/** Undefined for anything that no `define…` function has marked. */
export const kindOfDefinition = (found: unknown): DefinitionKind | undefined =>
  (found as { readonly [KIND]?: DefinitionKind } | null | undefined)?.[KIND]

export const defineSystem = <const O extends Options>(
  system: System<NoInfer<O>> & { readonly options: O },
): System => system as unknown as System

export const defineWorkload = <T extends DataType, const O extends Options, L extends string>(
  workload: Workload<T, O, DataTypes[T], L>,
): Workload => asDefinition('workload', workload as unknown as Workload)

/**
 * Declares a fault. Its `needs` narrow the type of its cluster: with `needs: ['volume']`, `cluster.disks` is present.
 * The harness refuses a run whose cluster lacks one of the abilities before it starts.
 * @example
 * export default defineFault({ needs: ['volume'], heal: (cluster) => cluster.disks.release(), … })
 */
export const defineFault = <P extends Json, D extends Json, A extends Ability>(
  fault: FaultDeclaration<P, D, A>,
): Fault<P, D> => asDefinition('fault', fault)

export const defineTemplate = <const O extends Options>(template: Template<O>): Template =>
  asDefinition('template', template as unknown as Template)

/** The default value of each option. */
export const defaultsOf = <O extends Options>(options: O): OptionValues<O> =>
  Object.fromEntries(
    Object.entries(options).map(([name, option]) => [name, option.default]),
  ) as OptionValues<O>
