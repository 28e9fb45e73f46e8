/** Crashes a node, or holds one of its threads, at a chosen system call (`supervisor/breakpoints.c`). */
import type {
  BreakpointAction,
  BreakpointCall,
  Breakpoints,
} from '../../plugin/capabilities/breakpoints.ts'
import type { Random } from '../../plugin/random.ts'
import { findNodeIndex, type SupervisedNodes } from './nodes.ts'
import { encodeStrings } from './supervisor.ts'

/** The numbers of `supervisor/faults.h`. */
const ACTIONS: Record<BreakpointAction, number> = { crash: 1, 'power-failure': 2, hold: 3 }
const CALLS: Record<BreakpointCall, number> = { any: 0, write: 1, fsync: 2, send: 3 }

/**
 * The nodes also need `LockstepDisks`, which tells the supervisor their data folders. A job that crashes at a breakpoint gets
 * `JobListener.onCrash`.
 * @param random decides what each power failure loses
 */
export const createLockstepBreakpoints = (nodes: SupervisedNodes, random: Random): Breakpoints => {
  const { supervisor } = nodes
  const active = new Map<string, BreakpointAction>()
  const read: Breakpoints['read'] = async (name) => {
    const [calls, thread] = await supervisor.ask('read-break', [findNodeIndex(nodes, name)])
    return { isSet: active.has(name), calls, thread: thread === 0 ? undefined : thread }
  }
  return {
    set: async (names, { action, call, nth }) => {
      for (const name of names) {
        const strings = encodeStrings([`${nth}`, `${random.int(0, 2 ** 31 - 1)}`])
        supervisor.send(
          'break',
          [findNodeIndex(nodes, name), ACTIONS[action], CALLS[call]],
          strings,
        )
        active.set(name, action)
      }
    },
    clear: async (actions) => {
      const names = [...active].flatMap(([name, action]) => (actions.includes(action) ? name : []))
      for (const name of names) {
        supervisor.send('break', [findNodeIndex(nodes, name)])
        active.delete(name)
      }
      // The supervisor may be a little ahead. Its answer comes after the exit of a node that has just crashed.
      await Promise.all(names.map(read))
    },
    read,
  }
}
