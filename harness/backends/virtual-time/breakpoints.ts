/**
 * Crashes a node, holds one of its threads or fails a call, at a chosen system call
 * (`supervisor/faults/breakpoints.c`).
 */
import type {
  Breakpoint,
  BreakpointAction,
  BreakpointCall,
  Breakpoints,
} from '../../plugin/capabilities/breakpoints.ts'
import type { Random } from '../../plugin/random.ts'
import { formatKeptChanges, readSettledChanges } from './crash-states.ts'
import type { SupervisedDisks } from './disks.ts'
import { findNodeIndex, type SupervisedNodes } from './nodes.ts'

/** The numbers of `supervisor/faults/faults.h`. */
const ACTIONS: Record<BreakpointAction, number> = { crash: 1, 'power-failure': 2, hold: 3, fail: 4 }
const CALLS: Record<BreakpointCall, number> = { any: 0, write: 1, fsync: 2, send: 3, 'sync-end': 4, 'file-change': 5 }

/**
 * A process tree that crashes at a breakpoint gets `TreeListener.onCrash`.
 * @param random decides what each power failure loses
 */
export const createSupervisedBreakpoints = (
  nodes: SupervisedNodes,
  disks: SupervisedDisks,
  random: Random,
): Breakpoints => {
  const { supervisor } = nodes
  const active = new Map<string, Breakpoint>()
  /** Power failures that follow their crash, so that the supervisor learns their state as late as possible. */
  const lateFailures = new Map<string, { readonly keeps: string; loss?: Promise<{ changes: Buffer }> }>()
  const read: Breakpoints['read'] = async (name) => {
    const node = findNodeIndex(nodes, name)
    const { calls, tid, file, ...rest } = await supervisor.ask('read_breakpoint', { node })
    const late = tid === 0 ? undefined : lateFailures.get(name)
    if (late) late.loss ??= supervisor.ask('cut_power', { node, seed: 0, keeps: late.keeps })
    const { changes } = late ? await late.loss! : rest
    return {
      breakpoint: active.get(name),
      calls,
      thread: tid === 0 ? undefined : tid,
      ...(file !== '' && { file }),
      ...(changes.length > 0 && { changes: readSettledChanges(changes) }),
    }
  }
  return {
    set: async (names, breakpoint) => {
      const { action, call, nth, caller, keeps } = breakpoint
      if (action === 'power-failure' || action === 'fail' || call === 'write' || call === 'sync-end')
        disks.requireDisks(names)
      for (const name of names) {
        const isLate = nodes.sharesCrashes && keeps !== undefined
        if (isLate) lateFailures.set(name, { keeps: formatKeptChanges(keeps, name) })
        else lateFailures.delete(name)
        supervisor.send('set_breakpoint', {
          node: findNodeIndex(nodes, name),
          action: ACTIONS[isLate ? 'crash' : action],
          call: CALLS[call],
          nth,
          seed: random.int(0, 2 ** 31 - 1),
          caller: findNodeIndex(nodes, caller ?? name),
          keeps: isLate ? '' : formatKeptChanges(keeps, name),
        })
        active.set(name, breakpoint)
        disks.noteErrors(name, 'breakpoint', action === 'fail')
      }
    },
    clear: async (actions) => {
      const names = [...active].flatMap(([name, { action }]) => (actions.includes(action) ? name : []))
      for (const name of names) {
        supervisor.send('clear_breakpoint', { node: findNodeIndex(nodes, name) })
        active.delete(name)
        disks.noteErrors(name, 'breakpoint', false)
      }
      // The supervisor may be a little ahead. Its answer comes after the exit of a node that has just crashed.
      await Promise.all(names.map(read))
    },
    read,
  }
}
