/**
 * Restarts nodes with other IP addresses, as when their containers are created anew. Their names lead to the new
 * addresses, and the old ones lead nowhere. This finds a program that looks a name up only once.
 */
import { CLIENTS, type FaultPoint, type RecordedRun } from '../../harness/index.ts'
import { checkProcessesGone, checkProcessesRunning, defineNodeFault, startNodes, targetsOnly } from '../shared/nodes.ts'

const GRACE_MS = 10_000
/** A node moves this long after it has answered, and is down for as long; s. */
const PAUSE_S = 0.1

/** Moves each service once another node has used it, and so knows its address. */
const listPoints = ({ topology, events, fromS, untilS }: RecordedRun): readonly FaultPoint<{ targets: string[] }>[] => {
  if (!topology.hasDynamicAddresses) return []
  const answered = new Set(events.flatMap((event) => (event.type === 'answer' ? event.number : [])))
  const requests = events
    .filter((event) => event.type === 'request')
    .filter(({ from, number, at }) => from !== CLIENTS && answered.has(number) && at > fromS && at < untilS)
  return topology.members.flatMap(({ name, role, service = role }) => {
    const first = requests.find(({ to }) => to === name)
    const goal = { unit: 'service', place: service, way: 'with a new address', rank: 0.6 }
    return first ? [{ ...goal, at: first.at + PAUSE_S, for: PAUSE_S, plan: { targets: [name] } }] : []
  })
}

export default defineNodeFault({
  summary: 'restarts nodes with other IP addresses; only on virtual time',
  schema: targetsOnly,
  needs: ['processes', 'addresses'],
  acts: 'node',
  isOnlyIfNamed: true,
  evidence: 'the process is gone, and the kernel reports the new address; after healing, a new process runs',
  refuses: (_, { hasDynamicAddresses }) =>
    hasDynamicAddresses ? undefined : 'these nodes may know each other by address: expected services of a compose file',
  plan: ({ members }, random) => ({ targets: [random.pick(members).name] }),
  listPoints,
  async inject({ processes }, nodes) {
    await processes.terminate(nodes, GRACE_MS)
    return { addresses: await Promise.all(nodes.map((node) => processes.changeAddress!(node))) }
  },
  async observe(cluster, injection) {
    const { held, summary } = await checkProcessesGone(cluster, injection)
    const moves = injection.targets.map((node, nth) => `${node} now has ${injection.done.addresses[nth]}`)
    return { held, summary: `${summary}; ${moves.join(', ')}` }
  },
  heal: startNodes,
  healed: checkProcessesRunning,
})
