/**
 * Helpers for declarations. The `define…` functions check a plug-in against its own declarations: the names and types
 * of its options, and the calls of each data type. They return their argument unchanged, under the general type that
 * the harness uses.
 */

import type { DataType, DataTypes } from './plugin/data-types.ts'
import type { Options, OptionValues } from './plugin/options.ts'
import type { System } from './plugin/system.ts'
import type { Template } from './plugin/template.ts'
import type { Workload } from './plugin/workload.ts'

export const defineSystem = <const O extends Options>(
  system: System<NoInfer<O>> & { readonly options: O },
): System => system as unknown as System

export const defineWorkload = <T extends DataType, const O extends Options>(
  workload: Workload<T, O, DataTypes[T]>,
): Workload => workload as unknown as Workload

export const defineTemplate = <const O extends Options>(template: Template<O>): Template =>
  template as unknown as Template

/** The default value of each option. */
export const defaultsOf = <O extends Options>(options: O): OptionValues<O> =>
  Object.fromEntries(
    Object.entries(options).map(([name, option]) => [name, option.default]),
  ) as OptionValues<O>
