/**
 * Shared code for the faults that act at a chosen system call. Their evidence is the supervisor's count of those calls.
 */
import { z } from 'zod'
import type { ClusterWith, Evidence, Injection } from '../../../harness/index.ts'
import { targets } from '../../../harness/index.ts'

/** How long `observe` waits for the nodes to reach their breakpoints. They stay set after that. */
const MAX_WAIT_MS = 500
const POLL_MS = 10

export const breakpointPlanFields = {
  targets,
  /** The calls to count: writes to data files, changes of any file, syncs, sends, or all at which threads switch. */
  call: z.enum(['write', 'file-change', 'fsync', 'send', 'any']),
  /** The fault acts just before this call runs. Each node counts its own calls, from the start of the episode. */
  nth: z.int().min(1).max(1_000_000),
}

export type BreakpointInjection = Injection<{
  readonly call: string
  readonly nth: number
  readonly caller?: string
}>

const readBreakpoints = (cluster: ClusterWith<'breakpoints'>, { targets }: BreakpointInjection) =>
  Promise.all(targets.map((name) => cluster.breakpoints.read(name)))

/** Checks that the breakpoints are set, or that they are not, and says where each node stands. */
export const checkBreakpoints = async (
  cluster: ClusterWith<'breakpoints'>,
  injection: BreakpointInjection,
  shouldBeSet: boolean,
): Promise<Evidence> => {
  const { call, nth, caller } = injection.done
  const name = call === 'any' ? 'call' : call
  const states = await readBreakpoints(cluster, injection)
  const parts = states.flatMap(({ calls, thread, file }, index) => {
    const node = injection.targets[index]
    if (caller !== undefined && caller !== node) return []
    const where = file === undefined ? '' : ` (${file})`
    if (thread !== undefined) return `thread ${thread} of ${node} reached ${name} ${nth}${where}`
    return `${node} has made ${calls} of ${nth} calls${shouldBeSet ? ' so far' : ''}`
  })
  return {
    held: states.every(({ breakpoint }) => (breakpoint !== undefined) === shouldBeSet),
    summary: parts.join('; '),
  }
}

export const awaitBreakpoints = async (
  cluster: ClusterWith<'breakpoints'>,
  injection: BreakpointInjection,
): Promise<Evidence> => {
  const deadline = cluster.uptimeMs() + MAX_WAIT_MS
  while (cluster.uptimeMs() < deadline) {
    const states = await readBreakpoints(cluster, injection)
    if (states.every(({ thread }) => thread !== undefined)) break
    await cluster.sleep(POLL_MS)
  }
  return checkBreakpoints(cluster, injection, true)
}

/** Returns a warning if no node has reached its breakpoint. */
export const findBreakpointWarning = async (
  cluster: ClusterWith<'breakpoints'>,
  injection: BreakpointInjection,
): Promise<string | undefined> => {
  const states = await readBreakpoints(cluster, injection)
  if (states.some(({ thread }) => thread !== undefined)) return undefined
  return (await checkBreakpoints(cluster, injection, true)).summary
}
