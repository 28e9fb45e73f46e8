/**
 * Helpers for declarations. The `define…` functions check a plug-in against its own declarations: the names and types
 * of its options, and the calls of each data type. They return it under the general type that the harness uses, marked
 * with its kind, by which schism finds it among the exports of a user's file.
 */

import type { Json } from '../../checkers/shared/fault-events.ts'
import type { Ability } from '../plugin/capabilities/abilities.ts'
import type { DataType, DataTypes } from '../plugin/data-types.ts'
import type { Fault, FaultDeclaration } from '../plugin/fault.ts'
import type { Options, OptionValues } from '../plugin/options.ts'
import type { System } from '../plugin/system.ts'
import type { Template } from '../plugin/template.ts'
import type { Workload } from '../plugin/workload.ts'

type DefinitionKind = 'simulation' | 'workload' | 'fault' | 'template' | 'checker' | 'test'

/**
 * The property that marks a plug-in with its kind. It uses `Symbol.for`, because a user's file may load another copy of
 * this module.
 */
const KIND = Symbol.for('schism.definition')

export const asDefinition = <T extends object>(kind: DefinitionKind, plugIn: T): T => ({
  ...plugIn,
  [KIND]: kind,
})

/** The kind of a plug-in; undefined if no `define…` function has marked the value. */
export const kindOfDefinition = (found: unknown): DefinitionKind | undefined =>
  (found as { readonly [KIND]?: DefinitionKind } | null | undefined)?.[KIND]

/**
 * Declares a system: its image, how a node starts, when the cluster is ready, a client for each data type, and what its
 * vendor promises. As the default export of a file, it runs with `schism test ./FILE.ts`.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { defineSystem } from 'schism'
 *
 * const web = defineSystem({
 *   summary: 'a web server with one set',
 *   image: { packages: ['nodejs'] },
 *   version: '1.0',
 *   sizes: { default: 1, allowed: [1] },
 *   options: {},
 *   members: () => [{ name: 'n1', role: 'server', serves: true }],
 *   spec: () => ({ argv: ['node', '/app/server.js'], dataFolder: '/data' }),
 *   ready: async ({ nodes }) => {
 *     const { host, port } = nodes[0]!.endpoint(8080)
 *     await fetch(`http://${host}:${port}/health`) // Throws until the node answers.
 *   },
 *   clients: {}, // docs/tutorials/your-system.md shows a client.
 *   claims: () => ({ set: { model: 'linearizable', says: 'our design document' } }),
 * })
 * assert.equal(web.sizes.default, 1)
 * ```
 */
export const defineSystem = <const O extends Options>(system: System<NoInfer<O>> & { readonly options: O }): System =>
  system as unknown as System

/**
 * Declares a workload: the calls that clients make on one data type, and the checkers that judge them. As the default
 * export of a file, it runs with `--workload ./FILE.ts`.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { defineWorkload, random, type SetCall, loadCheckers, dryRun, iterate, readByAll } from 'schism'
 *
 * const checkers = await loadCheckers({ model: 'set' })
 * const adds = defineWorkload({
 *   summary: 'adds new elements, and reads the set in the end',
 *   client: 'set',
 *   safe: ['read'], // These change nothing, so a timeout counts as `fail`.
 *   options: {},
 *   plan: () => ({
 *     generator: iterate<number, SetCall>(0, (n) => [{ f: 'add', value: n }, n + 1]),
 *     final: readByAll<SetCall>([{ f: 'read', value: null }]),
 *     checkers,
 *   }),
 * })
 * const plan = adds.plan({ random: random(1), threads: 3, options: {}, claimed: 'eventual', level: 'eventual' })
 * assert.deepEqual((await dryRun(plan.generator, { maxCalls: 2 })).map(({ value }) => value), [0, 1])
 * ```
 */
export const defineWorkload = <T extends DataType, const O extends Options, L extends string>(
  workload: Workload<T, O, DataTypes[T], L>,
): Workload => asDefinition('workload', workload as unknown as Workload)

/**
 * Declares a fault. Its `needs` narrow the type of its cluster: with `needs: ['volume']`, `cluster.disks` is present.
 * The harness refuses a run whose cluster lacks one of the abilities before it starts.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { defineFault, random, unknownTargets } from 'schism'
 * import { z } from 'zod'
 *
 * const freeze = defineFault({
 *   summary: 'freezes one node',
 *   schema: z.string(),
 *   needs: ['freezer'],
 *   evidence: 'the kernel reports the node as paused',
 *   unknownNodes: (node, topology) => unknownTargets([node], topology),
 *   plan: ({ members }, draws) => draws.pick(members).name,
 *   inject: async ({ processes }, node) => {
 *     await processes.pause([node])
 *     return { targets: [node], done: node }
 *   },
 *   observe: async ({ processes }, { done }) => {
 *     const { state } = await processes.state(done)
 *     return { held: state === 'paused', summary: `${done} is ${state}` }
 *   },
 *   heal: ({ processes, nodes }) => processes.resume(nodes.map(({ name }) => name)),
 *   healed: async ({ processes }, { done }) => {
 *     const { state } = await processes.state(done)
 *     return { held: state === 'running', summary: `${done} is ${state}` }
 *   },
 * })
 * const members = [{ name: 'n1', role: 'server', serves: true }]
 * assert.equal(freeze.plan({ members, hasPrimaries: false }, random(1), 0), 'n1')
 * ```
 */
export const defineFault = <P extends Json, D extends Json, A extends Ability>(
  fault: FaultDeclaration<P, D, A>,
): Fault<P, D> => asDefinition('fault', fault)

/**
 * Declares a named fault schedule with parameters. The times of its episodes are in seconds.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { defineTemplate, random } from 'schism'
 *
 * const killLeader = defineTemplate({
 *   summary: 'kills the leader once',
 *   source: 'an outage of ours',
 *   parameters: { at: { type: 'number', summary: 'time of the kill', unit: 's', min: 0, max: 60, default: 3 } },
 *   needs: { primaries: true },
 *   schedule: ({ at }) => ({ episodes: [{ at, for: 2, fault: 'kill', plan: { targets: 'leader' } }] }),
 * })
 * const context = { topology: { members: [], hasPrimaries: true }, random: random(1) }
 * assert.equal(killLeader.schedule({ at: 5 }, context).episodes[0]?.at, 5)
 * ```
 */
export const defineTemplate = <const O extends Options>(template: Template<O>): Template =>
  asDefinition('template', template as unknown as Template)

/** The default value of each option. */
export const collectDefaults = <O extends Options>(options: O): OptionValues<O> =>
  Object.fromEntries(Object.entries(options).map(([name, option]) => [name, option.default])) as OptionValues<O>
