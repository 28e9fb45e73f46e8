/**
 * Requests conflicting membership changes concurrently, like two operators who are unaware of each other. Some nodes
 * are asked to remove one member and others to remove a different one, with retries until they accept. Each change is
 * legal on its own. But if leaders of different terms each apply a change that the other has not seen, their majorities
 * may not overlap. The fault does not wait for a change to commit, and removed nodes keep running, as they would until
 * an operator stops them.
 */
import { setMaxListeners } from 'node:events'
import { z } from 'zod'
import { type ClusterWith, defineFault, type Membership, unknownTargets } from '../../../harness/index.ts'
import { membershipHealing } from './membership.ts'

const schema = z.strictObject({
  /** Every node of `via` is asked to remove `remove`. */
  changes: z
    .array(z.strictObject({ via: z.array(z.string()).min(1).readonly(), remove: z.string() }))
    .min(1)
    .readonly(),
  /** The retry interval for each node. */
  periodMs: z.number().int().min(10).max(60_000),
})

/** For each cluster, a function that stops retrying its removal requests. The key is `cluster.membership`. */
const stopRequests = new WeakMap<Membership, () => Promise<unknown>>()

/**
 * Healing may have to restore the membership several times, because a requested removal can still take effect
 * afterwards.
 */
const MAX_RESTORE_ATTEMPTS = 100
const SETTLE_MS = 300

export default defineFault<z.infer<typeof schema>, { readonly targets: readonly string[] }, 'membership' | 'processes'>(
  {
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
      // Either send each change to one half of the nodes, or send both changes to all nodes so that a single leader
      // gets both.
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
      // Disable Node's listener leak warning: every retry loop adds a listener to this signal.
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
      const changedView = views.find(([, { members }]) => targets.some((name) => !members.includes(name)))
      return {
        held: changedView !== undefined,
        summary:
          changedView === undefined
            ? `all ${views.length} nodes that answer list all members`
            : `${changedView[0]} lists ${changedView[1].members.join(', ')}`,
      }
    },
    async heal(cluster) {
      await stopRequests.get(cluster.membership)?.()
      for (let restore = 0; restore < MAX_RESTORE_ATTEMPTS; restore++) {
        await cluster.membership.restore()
        await cluster.sleep(SETTLE_MS)
        if ((await membershipHealing.healed(cluster)).held) return
      }
    },
    healed: membershipHealing.healed,
  },
)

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
