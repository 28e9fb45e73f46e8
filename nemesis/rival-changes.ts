/**
 * Requests conflicting membership changes concurrently, like two operators who are unaware of each other. Some nodes are
 * asked to remove one member and others to remove a different one, with retries until they accept. Each change is legal on
 * its own. But if leaders of different terms each apply a change that the other has not seen, their majorities may not
 * overlap. The fault does not wait for a change to commit, and removed nodes keep running, as they would until an operator
 * stops them.
 */
import { setMaxListeners } from 'node:events'
import { z } from 'zod'
import { type ClusterWith, defineFault, type Membership, unknownTargets } from '../harness/index.ts'
import { membershipHealing } from './shared/membership.ts'

const schema = z.strictObject({
  /** Every node of `via` is asked to remove `remove`. */
  changes: z
    .array(z.strictObject({ via: z.array(z.string()).min(1).readonly(), remove: z.string() }))
    .min(1)
    .readonly(),
  /** The retry interval for each node. */
  periodMs: z.number().int().min(10).max(60_000),
})

/** Stops a cluster's retry loops. Keyed by `cluster.membership`. */
const stopRequests = new WeakMap<Membership, () => Promise<unknown>>()

/** Healing restores the membership up to `RESTORES` times, and waits `SETTLE_MS` after each for changes still in flight. */
const RESTORES = 100
const SETTLE_MS = 300

export default defineFault<
  z.infer<typeof schema>,
  { readonly targets: readonly string[] },
  'membership' | 'processes'
>({
  summary: 'requests conflicting membership changes from several nodes at the same time',
  schema,
  unknownNodes: ({ changes }, topology) =>
    unknownTargets([...changes.flatMap(({ via, remove }) => [...via, remove])], topology),
  refuses: (_, { members, hasMembership }) => {
    if (hasMembership !== true) return 'schism cannot remove nodes from this system'
    return members.length < 4
      ? `expected at least 4 nodes, found ${members.length}: removing two of them could leave no majority`
      : undefined
  },
  needs: ['membership', 'processes'],
  harm: 'may-end-any-node',
  acts: 'node',
  evidence: 'the member list of at least one node lacks a node that was to be removed',
  plan: ({ members }, random) => {
    const names = random.shuffle(members.map(({ name }) => name))
    const half = Math.ceil(names.length / 2)
    const [left, right] = [names.slice(0, half), names.slice(half)]
    // Either the leader of each half gets one change, or the same leader gets both.
    const areAllAsked = random.int(0, 1) === 1
    return {
      changes: [
        { via: areAllAsked ? names : left, remove: right[0] ?? names[0]! },
        { via: areAllAsked || right.length === 0 ? names : right, remove: left[0]! },
      ],
      periodMs: random.pick([20, 100, 300]),
    }
  },
  async inject(cluster, { changes, periodMs }) {
    await stopRequests.get(cluster.membership)?.()
    const stop = new AbortController()
    // Every node in `via` adds a listener to this signal.
    setMaxListeners(0, stop.signal)
    const ended = Promise.all(
      changes.flatMap(({ via, remove }) =>
        via.map((node) => requestRemoval(cluster, node, remove, periodMs, stop.signal)),
      ),
    )
    stopRequests.set(cluster.membership, () => {
      stop.abort()
      return ended
    })
    const targets = [...new Set(changes.map(({ remove }) => remove))]
    return { targets, done: { targets } }
  },
  async observe(cluster, { targets }) {
    const views = Object.entries((await cluster.membership.view()).views)
    const without = views.find(([, { members }]) => targets.some((name) => !members.includes(name)))
    return {
      held: without !== undefined,
      summary:
        without === undefined
          ? `all ${views.length} nodes that answer list all members`
          : `${without[0]} lists ${without[1].members.join(', ')}`,
    }
  },
  async heal(cluster) {
    await stopRequests.get(cluster.membership)?.()
    for (let restore = 0; restore < RESTORES; restore++) {
      await cluster.membership.restore()
      await cluster.sleep(SETTLE_MS)
      if ((await membershipHealing.healed(cluster)).held) return
    }
  },
  healed: membershipHealing.healed,
})

/** Asks `node` to remove the member `remove`, and retries until it accepts. */
const requestRemoval = async (
  cluster: ClusterWith<'membership'>,
  node: string,
  remove: string,
  periodMs: number,
  signal: AbortSignal,
): Promise<void> => {
  while (!signal.aborted) {
    const period = cluster.sleep(periodMs, signal)
    const isAccepted = await cluster.membership.ask(node, 'remove', remove).then(
      () => true,
      () => false,
    )
    if (isAccepted) return
    await period
  }
}
