/**
 * Adds and removes members of a system, even if requests or responses are lost. A request that times out may still take
 * effect, so responses are ignored: we poll the member list until it shows the change, and retry the request only while
 * it does not. A node joins with an empty data folder and is wiped on removal, because a former member must not come
 * back with stale data.
 */

import { type Clock, milliseconds, sleep } from '../../base/clock.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { createSerialQueue } from '../../base/promises.ts'
import type { MemberList, Members, Membership } from '../../plugin/capabilities/membership.ts'
import type { Messages } from '../../plugin/capabilities/messages.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import type { MembershipProtocol, System } from '../../plugin/system.ts'
import { findNode } from '../cluster.ts'

interface MembershipParts {
  readonly protocol: MembershipProtocol
  /** The cluster's original nodes. `spare` has the extra nodes that a fault may add. */
  readonly own: readonly ClusterNode[]
  readonly spare: readonly ClusterNode[]
  /** The nodes that are not members, or that lost their data and must be added again. This module updates the set. */
  readonly outside: Set<string>
  readonly processes: Pick<Processes, 'kill' | 'wipe' | 'start'>
  /** Writes files into a stopped node. */
  readonly write: (node: string, files: Readonly<Record<string, string>>) => Promise<void>
  readonly messages: Messages
  readonly clock: Clock
  /** How long a change may take. */
  readonly deadlineMs?: number
}

const DEADLINE_MS = 30_000
const REQUEST_TIMEOUT_MS = 1_000
const POLL_MS = 100

/**
 * Prevents faults from starting nodes that are not members. If the system supports membership changes, a wiped node
 * also stops counting as a member: it might vote twice if it restarted empty under its old name.
 */
export const restrictToMembers = <P extends Pick<Processes, 'start' | 'wipe'>>(
  processes: P,
  outside: Set<string>,
  { membership }: Pick<System, 'membership'>,
): P => ({
  ...processes,
  start: (names: readonly string[]) => processes.start(names.filter((name) => !outside.has(name))),
  wipe: async (names: readonly string[]) => {
    if (membership !== undefined) for (const name of names) outside.add(name)
    await processes.wipe(names)
  },
})

export const clusterMembership = (parts: MembershipParts): Membership => {
  const { own, spare, outside } = parts
  const changes = new Changes(parts)
  // Membership changes run one at a time, because several faults may heal concurrently.
  const runExclusively = createSerialQueue()
  const restoreOne = async (name: string, { members }: MemberList): Promise<void> => {
    if (members.includes(name)) {
      if (!outside.has(name)) return
      await changes.remove(name)
    }
    await changes.add(name)
  }
  return {
    view: () => changes.view(),
    add: (name) => runExclusively(() => changes.add(name)),
    remove: (name, check) =>
      runExclusively(async () => {
        check?.(await changes.view())
        await changes.remove(name)
      }),
    runExclusively,
    ask: (via, change, name) => changes.request(via, change, name),
    outside: async () => {
      const { members, pending } = await changes.view()
      const known = new Set([...members, ...pending])
      return [...own, ...spare].map(({ name }) => name).filter((name) => !known.has(name))
    },
    restore: () =>
      runExclusively(async () => {
        const before = await changes.settled()
        for (const { name } of own) await restoreOne(name, before)
        const known = [...before.members, ...before.pending]
        for (const { name } of spare) if (known.includes(name)) await changes.remove(name)
      }),
  }
}

class Changes {
  private readonly nodes: readonly ClusterNode[]

  constructor(private readonly parts: MembershipParts) {
    this.nodes = [...parts.own, ...parts.spare]
  }

  async view(): Promise<Members> {
    const views: Record<string, MemberList> = {}
    await Promise.all(
      this.nodes.map(async (node) => {
        const list = await this.ask((signal) =>
          this.parts.protocol.view(node, this.nodes, signal, this.parts.messages),
        ).catch(() => undefined)
        // Use a node's list only if the node itself is in it. Otherwise the node has been removed, and its list may be
        // stale.
        if (list !== undefined && [...list.members, ...list.pending].includes(node.name)) views[node.name] = list
      }),
    )
    const lists = Object.values(views)
    const list = lists.find((one) => hasMajority(one, views)) ?? mostFrequent(lists)
    if (list === undefined) throw new EnvironmentError('no node answers with the list of members')
    return { ...list, views }
  }

  /** Waits until a majority agrees on the member list. At the deadline, returns the current view anyway. */
  async settled(): Promise<Members> {
    const { clock, deadlineMs } = this.parts
    const deadline = clock.now() + milliseconds(deadlineMs ?? DEADLINE_MS)
    for (;;) {
      const members = await this.view()
      if (hasMajority(members, members.views) || clock.now() > deadline) return members
      await sleep(clock, milliseconds(POLL_MS))
    }
  }

  async add(name: string): Promise<void> {
    const { protocol, processes, write, messages, outside } = this.parts
    const node = findNode(this.nodes, name)
    const isKnown = ({ members, pending }: Members) => members.includes(name) || pending.includes(name)
    const stop = async (): Promise<void> => {
      await processes.kill([name])
      await processes.wipe([name])
    }
    const taken = await this.pollUntil('taking in', name, isKnown, async (via) => {
      // Kill and wipe the node first, or the others would mistake its old process for the new member.
      await stop()
      await this.ask((signal) => protocol.add(via, node, signal, messages))
    })
    if (taken.members.includes(name)) {
      outside.delete(name)
      return processes.start([name])
    }
    await stop()
    const [via] = this.listRequestTargets(taken, name)
    const files = this.ask((signal) => protocol.joining(via!, node, this.nodes, signal))
    await write(name, await files)
    outside.delete(name)
    await processes.start([name])
    await this.pollUntil('the start of', name, ({ members }) => members.includes(name))
  }

  async remove(name: string): Promise<void> {
    const { protocol, processes, messages } = this.parts
    const node = findNode(this.nodes, name)
    const isGone = ({ members, pending }: Members) => !members.includes(name) && !pending.includes(name)
    await this.pollUntil('the removal of', name, isGone, (via) =>
      this.ask((signal) => protocol.remove(via, node, signal, messages)),
    )
    this.parts.outside.add(name)
    await processes.kill([name])
    await processes.wipe([name])
  }

  request(via: string, change: 'add' | 'remove', name: string): Promise<void> {
    const { protocol, messages } = this.parts
    const [asked, node] = [findNode(this.nodes, via), findNode(this.nodes, name)]
    return this.ask((signal) => protocol[change](asked, node, signal, messages))
  }

  /**
   * Polls until a majority agrees on a list that satisfies `holds`. Meanwhile, sends `request` to each node in turn.
   */
  private async pollUntil(
    what: string,
    name: string,
    holds: (members: Members) => boolean,
    request?: (via: ClusterNode) => Promise<unknown>,
  ): Promise<Members> {
    const { clock, deadlineMs } = this.parts
    const deadline = clock.now() + milliseconds(deadlineMs ?? DEADLINE_MS)
    let reason = 'the system does not show it'
    for (let turn = 0; ; turn++) {
      try {
        const members = await this.view()
        if (hasMajority(members, members.views) && holds(members)) return members
        const vias = this.listRequestTargets(members, name)
        await request?.(vias[turn % vias.length]!)
      } catch (error) {
        reason = messageOf(error)
      }
      if (clock.now() > deadline) throw new EnvironmentError(`${what} ${name} is undecided: ${reason}`)
      await sleep(clock, milliseconds(POLL_MS))
    }
  }

  /**
   * The nodes that can take a request about `name`: the other responding nodes, or the node itself if there are none.
   */
  private listRequestTargets({ views }: Members, name: string): readonly ClusterNode[] {
    const answering = this.nodes.filter((node) => node.name in views)
    const listRequestTargets = answering.filter((node) => node.name !== name)
    return listRequestTargets.length > 0 ? listRequestTargets : answering
  }

  private async ask<T>(question: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const late = new AbortController()
    const cancel = this.parts.clock.after(milliseconds(REQUEST_TIMEOUT_MS), () => late.abort())
    try {
      return await question(late.signal)
    } finally {
      cancel()
    }
  }
}

const keyOf = ({ members, pending }: MemberList): string =>
  [members.toSorted().join(), pending.toSorted().join()].join('/')

/** Whether a majority of the members in this list report the same list. Removed nodes may still report a stale one. */
const hasMajority = (list: MemberList, views: Members['views']): boolean => {
  const key = keyOf(list)
  const agree = list.members.filter((name) => views[name] && keyOf(views[name]) === key)
  return agree.length > list.members.length / 2
}

const mostFrequent = (lists: readonly MemberList[]): MemberList | undefined => {
  const counts = new Map<string, { list: MemberList; count: number }>()
  for (const list of lists) {
    const key = keyOf(list)
    counts.getOrInsertComputed(key, () => ({ list, count: 0 })).count++
  }
  return [...counts.values()].toSorted((a, b) => b.count - a.count)[0]?.list
}
