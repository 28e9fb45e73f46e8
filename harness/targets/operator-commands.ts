/**
 * Adds the commands of a system's operator to the catalog, as `command:NAME`. Plans, hunts, the minimizer and reports
 * then handle each use of a command as an episode.
 */
import { findSystemFile, isSshSystem } from '../../results/contracts/system-kinds.ts'
import type { Target } from '../backends/backend.ts'
import { findNode, type RunningCluster } from '../backends/cluster.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { sanitizeText } from '../base/foreign-text.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { Fault } from '../plugin/fault.ts'
import type { OperatorCommand } from '../plugin/system.ts'
import { targetsOnly } from '../run/schedule/node-fault.ts'
import { namesLeader, resolveTargets, type Targets, unknownTargets } from '../run/schedule/targets.ts'

/** A command that has not returned after this long counts as refused, ms. */
const TIMEOUT_MS = 5000
const MAX_ANSWER_LENGTH = 200

type Answer = { readonly isAccepted: boolean; readonly text: string }

/** @throws UsageError if the system's `commands` are not functions with plain names */
export const withOperatorCommands = <T extends Target>(target: T): T => {
  const { system, spec, catalog } = target
  if (system.commands === undefined) return target
  const { userSystem } = spec
  const isBuiltIn = userSystem === undefined || (isSshSystem(userSystem) && findSystemFile(userSystem) === undefined)
  const commands = Object.entries(system.commands).map(([name, command]) => {
    const place = `system ${spec.system}: commands.${name}`
    if (!/^[a-z][a-zA-Z\d-]*$/.test(name)) throw new UsageError(`${place}: expected a name such as move-leader`)
    if (typeof command !== 'function') throw new UsageError(`${place}: expected a function`)
    // The workloads of a built-in system make such calls themselves, and check their results.
    const fault = { ...defineCommand(name, command), ...(isBuiltIn && { isOnlyIfNamed: true }) }
    return [`command:${name}`, fault as Fault] as const
  })
  return { ...target, catalog: { ...catalog, faults: new Map([...catalog.faults, ...commands]) } }
}

const defineCommand = (name: string, command: OperatorCommand): Fault<{ targets: Targets }, readonly Answer[]> => ({
  summary: `runs the operator’s command ${name}`,
  schema: targetsOnly,
  needs: [],
  effects: { isCommand: true },
  evidence: 'the command has returned without an error',
  unknownNodes: ({ targets }, topology) => unknownTargets(targets, topology),
  plan: ({ members, hasPrimaries }, random, nth) => ({
    targets: hasPrimaries && nth % 2 === 0 ? 'leader' : [random.pick(members).name],
  }),
  async inject(cluster, { targets }) {
    // A command that waited for a leader would miss the moment for which it was planned.
    if (namesLeader(targets) && (await cluster.primaries()).length === 0)
      return { targets: [], done: [{ isAccepted: false, text: 'not sent, because no node leads' }] }
    const nodes = await resolveTargets(cluster, targets)
    return { targets: nodes, done: await Promise.all(nodes.map((node) => send(cluster, name, command, node))) }
  },
  observe: async (_, { done }) => ({
    held: true,
    summary: done.map(({ text }) => text).join('; '),
    ...(!done.some(({ isAccepted }) => isAccepted) && { changesNothing: true }),
  }),
  heal: async () => {},
  healed: async () => ({ held: true, summary: 'a command leaves nothing to undo' }),
})

const send = async (cluster: Cluster, name: string, command: OperatorCommand, node: string): Promise<Answer> => {
  const over = new AbortController()
  const { runCommand } = cluster as RunningCluster
  const run = async () =>
    runCommand ? runCommand(name, node, over.signal) : command(findNode(cluster.nodes, node), cluster, over.signal)
  const timeOut = async (): Promise<never> => {
    await cluster.sleep(TIMEOUT_MS, over.signal)
    throw new Error(`no answer within ${TIMEOUT_MS / 1000} s`)
  }
  const quote = (text: string): string => sanitizeText(text).replaceAll(/\s+/g, ' ').trim().slice(0, MAX_ANSWER_LENGTH)
  try {
    const said = await Promise.race([run(), timeOut()])
    return { isAccepted: true, text: `${node} accepted${typeof said === 'string' ? `: ${quote(said)}` : ''}` }
  } catch (error) {
    return { isAccepted: false, text: `${node} refused: ${quote(messageOf(error))}` }
  } finally {
    over.abort()
  }
}
