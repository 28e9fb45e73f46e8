/**
 * Defines a user's simulated system from one program per node, and derives its clients, readiness check and containers.
 */
import { asDefinition } from '../../../base/define.ts'
import { DefiniteError, Refused } from '../../../base/errors.ts'
import { MalformedAnswer } from '../../../base/malformed-answer.ts'
import type { OpenClient } from '../../../plugin/client.ts'
import { CONDA_NODE } from '../../../plugin/container.ts'
import type { Peer } from '../../../plugin/members.ts'
import type { Options, OptionValues } from '../../../plugin/options.ts'
import type { Program, World } from '../../../plugin/program.ts'
import type { System } from '../../../plugin/system.ts'
import { errorCodes, isDefinite } from './message-errors.ts'
import { programContainerSpec } from './spec.ts'

type Optional =
  'sizes' | 'members' | 'ready' | 'clients' | 'primaries' | 'membership' | 'commands' | 'spareDisks' | 'logs'

export interface Simulation<O extends Options>
  extends Pick<System<O>, 'summary' | 'claims'>,
    Partial<Pick<System<O>, Optional>> {
  /** Starts a node, initially and after each crash. It must use only `world`: no promises, `Date` or `Math.random`. */
  program(world: World, options: OptionValues<O>, node: Peer, peers: readonly Peer[]): Program
}

/** The message type that schism uses to check that a node is up. Programs never see it. */
const PING = 'schism_ping'
const PING_MS = 1000

/**
 * Declares a system whose nodes are programs that react to messages and timers. It runs in the simulation, and with
 * `--backend docker` in containers. Export it as the default of its file.
 *
 * By default it has three nodes `n1`, `n2`, `n3`, and is ready when they all run. Each data type in `claims` gets a
 * client that sends `{ type: f, key, value }` and expects `{ type: f + '_ok', value, in_reply_to }`, or a `refusal`.
 * To refuse a `cas` with `precondition-failed` is to claim that the register holds another value, which is checked.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { defineSimulation } from 'schism'
 *
 * const ids = defineSimulation({
 *   summary: 'ids from the name of the node and a counter that is lost in a crash',
 *   claims: () => ({ id: { model: 'linearizable', says: 'no id is given twice' } }),
 *   program(world) {
 *     let count = 0
 *     return {
 *       receive({ src, body }) {
 *         const value = `${world.self}-${count++}`
 *         world.send(src, { type: 'generate_ok', in_reply_to: body.msg_id!, value })
 *       },
 *     }
 *   },
 * })
 * export default ids
 * assert.deepEqual(Object.keys(ids.clients), ['id'])
 * ```
 */
export const defineSimulation = <const O extends Options = Record<never, never>>({
  program,
  options = {} as O,
  ...given
}: Simulation<NoInfer<O>> & { readonly options?: O }): System => {
  const defaults = Object.entries(options).map(([name, option]) => [name, option.default])
  const dataTypes = Object.keys(given.claims?.(Object.fromEntries(defaults)) ?? {})
  const system: System<O> = {
    image: { conda: [CONDA_NODE] },
    version: 'own',
    // A placeholder: only the loader knows the system's file, so the loader replaces this.
    spec: programContainerSpec(undefined),
    sizes: { default: 3, allowed: [3, 5] },
    members: (nodes) =>
      Array.from({ length: nodes }, (_, n) => ({
        name: `n${n + 1}`,
        role: 'server',
        serves: true,
      })),
    ready: pingAll,
    ...given,
    options,
    clients: {
      ...Object.fromEntries(dataTypes.map((type) => [type, openClient])),
      ...given.clients,
    },
    program: (node, peers, values) => (world) => withPing(program(world, values, node, peers), world),
  }
  return asDefinition('simulation', system as unknown as System)
}

const withPing = (program: Program, world: World): Program => ({
  receive: (message) =>
    message.body.type === PING
      ? world.send(message.src, { type: `${PING}_ok`, in_reply_to: message.body.msg_id! })
      : program.receive(message),
})

const pingAll: System['ready'] = async ({ nodes, messages }, signal) => {
  for (const { name } of nodes) {
    const connection = await messages!.open(name)
    try {
      await connection.request({ type: PING }, signal, PING_MS)
    } catch (error) {
      throw new Error(`${name} does not answer`, { cause: error })
    } finally {
      await connection.close()
    }
  }
}

const openClient: OpenClient = async ({ cluster, node, timeoutMs = PING_MS }) => {
  const connection = await cluster.messages!.open(node.name)
  return {
    async invoke({ f, key, value }, signal) {
      const request = { type: f, value, ...(key !== undefined && { key }) }
      const answer = await connection.request(request, signal, timeoutMs)
      if (answer.type === `${f}_ok`) return answer.value === undefined ? value : answer.value
      if (answer.type !== 'error') throw new MalformedAnswer(answer.type, `${f}_ok or error`)
      if (f === 'cas' && answer.code === errorCodes['precondition-failed'].code) throw new Refused(value)
      const text = String(answer.text ?? `error ${answer.code}`)
      throw isDefinite(Number(answer.code)) ? new DefiniteError(text) : new Error(text)
    },
    close: () => connection.close(),
  }
}
