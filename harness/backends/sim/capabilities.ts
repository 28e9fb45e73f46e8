/**
 * The fault capabilities of a simulated cluster. They have the same interfaces as those of containers, so the same
 * faults work on both. Everything takes effect at once, and evidence is read from the simulation's state.
 */

import { EnvironmentError } from '../../base/errors.ts'
import type { Clocks } from '../../plugin/capabilities/clocks.ts'
import type { Processes, ProcessState } from '../../plugin/capabilities/processes.ts'
import { findNode } from '../cluster.ts'
import type { Scheduler } from '../shared/simulated/scheduler.ts'
import type { SimNode } from './node.ts'

type Nodes = ReadonlyMap<string, SimNode>

const pick = (nodes: Nodes, names: readonly string[]): readonly SimNode[] =>
  names.map((name) => findNode([...nodes.values()], name))

export const createSimProcesses = (nodes: Nodes, scheduler: Scheduler): Processes => {
  const onEach = (names: readonly string[], work: (node: SimNode) => void): void => {
    for (const node of pick(nodes, names)) work(node)
  }
  const state = async (name: string): Promise<ProcessState> => {
    const [node] = pick(nodes, [name])
    const { state, run, work } = node!
    return state === 'gone' ? { state, pid: undefined, cpuNs: undefined } : { state, pid: run, cpuNs: work }
  }
  return {
    kill: async (names) => onEach(names, (node) => node.kill()),
    terminate: async (names) => {
      const endings = pick(nodes, names).map(({ name, state }) => ({
        node: name,
        by: state === 'gone' ? ('was gone' as const) : ('itself' as const),
        afterMs: 0,
      }))
      onEach(names, (node) => node.kill())
      return endings
    },
    start: async (names) => onEach(names, (node) => node.begin()),
    pause: async (names) => onEach(names, (node) => node.pause()),
    resume: async (names) => {
      onEach(names, (node) => node.resume())
      scheduler.notifyPromiseSettled()
    },
    state,
    list: async (name) => {
      const { pid, state: is } = await state(name)
      return pid === undefined ? [] : [{ pid, command: name, isStopped: is === 'paused' }]
    },
    // Does nothing: a simulated node is a single process, so faults stop it with `pause`.
    signal: async () => {},
    wipe: async (names) =>
      onEach(names, (node) => {
        if (node.state !== 'gone') throw new EnvironmentError(`${node.name} runs`)
        node.disk.wipe()
      }),
    isWiped: async (name) => pick(nodes, [name])[0]!.disk.isEmpty,
  }
}

export const createSimClocks = (nodes: Nodes, scheduler: Scheduler): Clocks => ({
  set: async (names, skew) => {
    const since = scheduler.now()
    for (const node of pick(nodes, names)) node.skews.set(skew.kind, { skew, since })
  },
  clear: async (kind) => {
    for (const node of nodes.values()) node.skews.delete(kind)
  },
  read: async (names) =>
    Object.fromEntries(
      pick(nodes, names).map((node) => {
        if (node.state === 'gone') return [node.name, []]
        const [offsetMs, isSkewed] = [node.offsetMs(), node.skews.size > 0]
        const process = { pid: node.run, process: node.name }
        return [node.name, [{ ...process, offsetMs, wantedMs: offsetMs, isSkewed }]]
      }),
    ),
  ask: async () => undefined,
})
