/**
 * Freezes every process of some nodes, like a long garbage collection or a suspended virtual machine: connections stay
 * open, nothing is lost, and the node resumes as if no time had passed. With `process`, only the processes whose
 * command line matches are stopped (SIGSTOP), and the rest of the node goes on without them.
 */
import { z } from 'zod'
import {
  type Ability,
  type ClusterWith,
  compilePattern,
  type Evidence,
  findPatternProblem,
  planTargets,
  targets,
} from '../../harness/index.ts'
import {
  buildEvidenceFromCount,
  defineNodeFault,
  findDamagedNodes,
  listNodeNames,
  readStates,
} from '../shared/nodes.ts'

const pattern = z
  .string()
  .min(1)
  .superRefine((text, context) => {
    const problem = findPatternProblem(text)
    if (problem !== undefined) context.addIssue(problem)
  })

/** The time between two readings of CPU time. It is longer than an idle server sleeps between ticks. */
const SAMPLE_INTERVAL_MS = 150

export default defineNodeFault({
  summary: 'pauses processes, then resumes them',
  schema: z.strictObject({
    targets,
    /** A regular expression for the command lines of the processes to stop. By default, the whole node is paused. */
    process: pattern.exactOptional(),
  }),
  needs: ['processes'],
  needsFor: ({ process }): readonly Ability[] => (process === undefined ? ['freezer'] : ['signals']),
  acts: 'node',
  effects: { freezes: true },
  replaces: true,
  evidence: 'the kernel reports the processes as frozen or stopped, and they use no CPU time',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'minority'),
  }),
  /** @returns the IDs of the stopped processes if the plan has `process` */
  async inject(cluster, nodes, { process }): Promise<{ readonly pids?: readonly number[] }> {
    const all = listNodeNames(cluster)
    if (process === undefined) {
      // Resume all other nodes at the same moment, because this pause replaces any earlier one.
      const others = all.filter((name) => !nodes.includes(name))
      await Promise.all([cluster.processes.pause(nodes), cluster.processes.resume(others), continueProcesses(cluster)])
      return {}
    }
    const expression = compilePattern(process)
    const found = (await listProcesses(cluster, nodes)).filter(({ command }) => expression.test(command))
    if (found.length === 0) throw new Error(`no process of ${nodes.join(', ')} matches ${JSON.stringify(process)}`)
    const pids = found.map(({ pid }) => pid)
    await cluster.processes.signal(pids, 'SIGSTOP')
    // End the earlier pause only now, so that a process targeted by both pauses does not run in between.
    await cluster.processes.resume(all)
    await continueProcesses(cluster, pids)
    return { pids }
  },
  observe: (cluster, { targets, done }) =>
    done.pids === undefined ? checkFrozen(cluster, targets) : checkStopped(cluster, targets, done.pids),
  async heal(cluster) {
    await cluster.processes.resume(listNodeNames(cluster))
    await continueProcesses(cluster)
  },
  async healed(cluster, { targets }) {
    const states = await readStates(cluster, targets)
    const running = states.filter(({ state }) => state === 'running').length
    // Do not expect a node with damaged files to run. If it was paused during startup, it may find the damage only now
    // and exit.
    const damaged = running < targets.length ? await findDamagedNodes(cluster) : []
    const expectedToRun = targets.filter((name, nth) => states[nth]!.state !== 'gone' || !damaged.includes(name))
    const { held, summary } = buildEvidenceFromCount(running, expectedToRun, 'nodes run again')
    const isAnyStopped = (await listProcesses(cluster, targets)).some(({ isStopped }) => isStopped)
    return { held: held && !isAnyStopped, summary }
  },
})

/** Sends SIGCONT to all stopped processes other than those in `except`. */
const continueProcesses = async (cluster: ClusterWith<'processes'>, except: readonly number[] = []): Promise<void> => {
  const stopped = (await listProcesses(cluster, listNodeNames(cluster))).filter(
    ({ pid, isStopped }) => isStopped && !except.includes(pid),
  )
  await cluster.processes.signal(
    stopped.map(({ pid }) => pid),
    'SIGCONT',
  )
}

const listProcesses = async (cluster: ClusterWith<'processes'>, nodes: readonly string[]) =>
  (await Promise.all(nodes.map((name) => cluster.processes.list(name)))).flat()

const checkFrozen = async (cluster: ClusterWith<'processes'>, targets: readonly string[]): Promise<Evidence> => {
  const before = await readStates(cluster, targets)
  await cluster.sleep(SAMPLE_INTERVAL_MS)
  const frozen = (await readStates(cluster, targets)).filter(
    ({ state, cpuNs }, index) => state === 'paused' && cpuNs === before[index]!.cpuNs,
  ).length
  const how = before[0]?.cpuNs === undefined ? 'still stopped after' : 'no CPU time in'
  return buildEvidenceFromCount(frozen, targets, `nodes frozen: ${how} ${SAMPLE_INTERVAL_MS} ms`)
}

const checkStopped = async (
  cluster: ClusterWith<'processes'>,
  targets: readonly string[],
  pids: readonly number[],
): Promise<Evidence> => {
  const now = await listProcesses(cluster, targets)
  const stopped = now.filter(({ pid, isStopped }) => isStopped && pids.includes(pid)).length
  // A process may end between its listing and the signal, as a backend of PostgreSQL does with its connection.
  const alive = now.filter(({ pid }) => pids.includes(pid)).length
  return {
    held: stopped > 0 && stopped === alive,
    summary: `${stopped} of ${alive} processes stopped; ${now.length - stopped} others go on`,
  }
}
