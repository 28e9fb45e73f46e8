/**
 * Adds and removes members of a system, even if requests or responses are lost. A request that times out may still take
 * effect, so responses are ignored: we poll the member list until it shows the change, and retry the request only while
 * it does not. A node joins with an empty data folder and is wiped on removal, because a former member must not come
 * back with stale data. The system says whether a node starts before or after it is added, and likewise for its stop.
 */

import { withMistake } from '../../../checkers/core/mistakes.ts'
import { type Clock, milliseconds, sleep, withDeadline } from '../../base/clock.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { createSerialQueue } from '../../base/promises.ts'
import type { MemberList, Members, Membership } from '../../plugin/capabilities/membership.ts'
import type { Messages } from '../../plugin/capabilities/messages.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterNode, Member } from '../../plugin/members.ts'
import type { MembershipProtocol, System } from '../../plugin/system.ts'
import { type ClusterRequest, findNode } from '../cluster.ts'
import { chooseList, hasMajority, isListed, parseMemberList, WrongList } from './member-lists.ts'

interface MembershipParts {
  readonly protocol: MembershipProtocol
  /** The cluster's original nodes. `spare` has the extra nodes that a fault may add. */
  readonly own: readonly ClusterNode[]
  readonly spare: readonly ClusterNode[]
  /** The nodes that are not members, or that lost their data and must be added again. This module updates the set. */
  readonly outside: Set<string>
  readonly processes: Pick<Processes, 'kill' | 'terminate' | 'wipe' | 'start'>
  /** Writes files into a stopped node. */
  readonly write: (node: string, files: Readonly<Record<string, string>>) => Promise<void>
  readonly messages: Messages
  readonly cluster: () => Cluster
  readonly clock: Clock
  /** How long a change may take. */
  readonly deadlineMs?: number
}

const DEADLINE_MS = 30_000
const REQUEST_TIMEOUT_MS = 1_000
const POLL_MS = 100
/** A `view` that ignores its signal is abandoned after this time, so that one frozen node does not hide the others. */
const VIEW_LIMIT_MS = 3_000
/** If a system has accepted a node and does not list it for this long, it is waiting for the node to start. */
const LISTING_MS = 3_000
const STOP_GRACE_MS = 10_000

/** Lists the nodes that a run has besides its members: one, if a fault may add it. */
export const listSpareMembers = ({ system, nodes, needs = {} }: ClusterRequest): readonly Member[] => {
  if (!Object.values(needs).flat().includes('spare')) return []
  const own = system.members(nodes)
  return system.members(nodes + 1).filter(({ name }) => own.every((member) => member.name !== name))
}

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
    await (changes.mayReturn(name) ? changes.awaitReturn(name) : changes.add(name))
  }
  return {
    view: () => changes.view(),
    add: (name) => runExclusively(() => changes.add(name)),
    remove: (name, check) =>
      runExclusively(async () => {
        if (check) await changes.awaitPassing(check)
        await changes.remove(name)
      }),
    runExclusively,
    ask: (via, change, name) => changes.request(via, change, name),
    outside: async () => {
      const { members, pending } = await changes.view()
      const known = new Set([...members, ...pending])
      return [...own, ...spare].map(({ name }) => name).filter((name) => !known.has(name) && !changes.mayReturn(name))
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

/** Reports advise the author of a system file to check its hooks. */
const blameHooks = (message: string): EnvironmentError => withMistake(new EnvironmentError(message), 'membership-hooks')

type Request = (via: ClusterNode) => Promise<unknown>

class Changes {
  private readonly nodes: readonly ClusterNode[]
  /** Nodes that have started before the others knew them. Such a node may take itself for a cluster of one. */
  private readonly newcomers = new Set<string>()
  /** Nodes whose removal was ever requested. The request may take effect at any later time. */
  private readonly dismissed = new Set<string>()
  private hasEverListed = false

  constructor(private readonly parts: MembershipParts) {
    this.nodes = [...parts.own, ...parts.spare]
  }

  async view(): Promise<Members> {
    const views: Record<string, MemberList> = {}
    const failures = await Promise.all(
      this.nodes.map(async (node) => {
        try {
          const list = await this.askForList(node)
          // A node that is not in its own list has been removed, and its list may be stale.
          if (!isListed(list, node.name)) return `${node.name} does not list itself`
          views[node.name] = list
          return undefined
        } catch (error) {
          if (error instanceof WrongList) throw blameHooks(error.message)
          return `${node.name}: ${messageOf(error)}`
        }
      }),
    )
    for (const name of this.newcomers) {
      const isKnown = Object.entries(views).some(([other, list]) => other !== name && isListed(list, name))
      if (!isKnown) delete views[name]
    }
    const list = chooseList(views)
    if (list === undefined) {
      const message = `membership.view has no answer from any node (${failures.find(Boolean)})`
      throw this.hasEverListed ? new EnvironmentError(message) : blameHooks(message)
    }
    this.hasEverListed = true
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

  /** Repeats a check that throws while a member does not answer, because that member may be starting again. */
  async awaitPassing(check: (members: Members) => void): Promise<void> {
    const { clock, deadlineMs = DEADLINE_MS } = this.parts
    const deadline = clock.now() + milliseconds(deadlineMs)
    for (;;) {
      const view = await this.view()
      try {
        return check(view)
      } catch (error) {
        const silent = view.members.filter((name) => !(name in view.views))
        if (silent.length === 0) throw error
        if (clock.now() > deadline) throw new Error(`${silent.join(', ')} did not answer, so ${messageOf(error)}`)
      }
      await sleep(clock, milliseconds(POLL_MS))
    }
  }

  /**
   * Whether a node that is missing from the list comes back by itself. Gossip drops a node that is only down or cut
   * off, and such a node must keep its data.
   */
  mayReturn(name: string): boolean {
    const { protocol, outside } = this.parts
    return !protocol.add && ![outside, this.newcomers, this.dismissed].some((names) => names.has(name))
  }

  async awaitReturn(name: string): Promise<void> {
    await this.pollUntil('add', name, ({ members }) => members.includes(name))
  }

  async add(name: string): Promise<void> {
    const { protocol, processes, outside } = this.parts
    const startsFirst = protocol.startsFirst === true || protocol.add === undefined
    const before = startsFirst ? await this.pollUntil('add', name, () => true) : await this.announce(name)
    if (before.members.includes(name) && !outside.has(name)) return processes.start([name])
    await this.erase(name)
    await this.writeJoiningFiles(name, before)
    const isAnnounced = isListed(before, name)
    if (!isAnnounced) this.newcomers.add(name)
    outside.delete(name)
    await processes.start([name])
    // A system without pending members lists a node that is still copying the data, so the node itself must answer.
    const hasJoined = ({ members, views }: Members) =>
      members.includes(name) && (before.pending.includes(name) || name in views)
    const request = isAnnounced || !protocol.add ? undefined : (via: ClusterNode) => this.request(via.name, 'add', name)
    await this.pollUntil('add', name, hasJoined, request)
    this.newcomers.delete(name)
  }

  async remove(name: string): Promise<void> {
    const { protocol, outside } = this.parts
    if (protocol.stopsFirst || !protocol.remove) await this.stop(name)
    const request = protocol.remove && ((via: ClusterNode) => this.request(via.name, 'remove', name))
    await this.pollUntil('remove', name, (members) => !isListed(members, name), request)
    outside.add(name)
    await this.erase(name)
  }

  async request(via: string, change: 'add' | 'remove', name: string): Promise<void> {
    const { protocol, messages, cluster } = this.parts
    const [asked, node] = [findNode(this.nodes, via), findNode(this.nodes, name)]
    if (protocol[change] === undefined) return change === 'add' ? this.add(name) : this.stop(name)
    if (change === 'remove') this.dismissed.add(name)
    await this.ask(async (signal) => protocol[change]!(asked, node, signal, messages, cluster()))
  }

  /** Asks the system to add a node that does not run yet, until the system is ready for its start. */
  private announce(name: string): Promise<Members> {
    const { clock } = this.parts
    let acceptedAt = Number.POSITIVE_INFINITY
    const isReady = (members: Members) => isListed(members, name) || clock.now() - acceptedAt > milliseconds(LISTING_MS)
    return this.pollUntil('add', name, isReady, async (via) => {
      // Kill and wipe the node first, or the others would mistake its old process for the new member.
      await this.erase(name)
      await this.request(via.name, 'add', name)
      acceptedAt = Math.min(acceptedAt, clock.now())
    })
  }

  private async writeJoiningFiles(name: string, members: Members): Promise<void> {
    const { protocol, write } = this.parts
    const node = findNode(this.nodes, name)
    const ask = (via: ClusterNode) => this.ask(async (signal) => protocol.joining?.(via, node, this.nodes, signal))
    let reason = ''
    // Another fault may have hit a node since it has answered.
    for (const via of this.listRequestTargets(members, name)) {
      const files = await ask(via).then(
        (answer) => answer ?? {},
        (error: unknown) => {
          reason = messageOf(error)
        },
      )
      if (files !== undefined) return write(name, files)
    }
    throw blameHooks(`cannot add ${name}: membership.joining has failed: ${reason}`)
  }

  private async stop(name: string): Promise<void> {
    this.parts.outside.add(name)
    await this.parts.processes.terminate([name], STOP_GRACE_MS)
  }

  private async erase(name: string): Promise<void> {
    await this.parts.processes.kill([name])
    await this.parts.processes.wipe([name])
  }

  /**
   * Polls until a majority agrees on a list that satisfies `holds`. Meanwhile, sends `request` to each node in turn.
   */
  private async pollUntil(
    change: 'add' | 'remove',
    name: string,
    holds: (members: Members) => boolean,
    request?: Request,
  ): Promise<Members> {
    const { clock, deadlineMs = DEADLINE_MS } = this.parts
    const deadline = clock.now() + milliseconds(deadlineMs)
    let refusal = ''
    for (let turn = 0; ; turn++) {
      const members = await this.view().catch((error: EnvironmentError) => {
        if (clock.now() > deadline || !this.hasEverListed) throw error
      })
      const isAgreed = members !== undefined && hasMajority(members, members.views)
      if (isAgreed && holds(members)) return members
      if (members !== undefined && clock.now() > deadline) {
        const state = `${isAgreed ? 'the members are' : 'no majority agrees on'} ${members.members.join(', ')}`
        const silence = change === 'add' && !(name in members.views) ? `, and ${name} reports no list with them` : ''
        const message = `cannot ${change} ${name}: after ${deadlineMs / 1000} s, ${state}${silence}${refusal}`
        throw isAgreed ? blameHooks(message) : new EnvironmentError(message)
      }
      const vias = members === undefined ? [] : this.listRequestTargets(members, name)
      if (vias.length > 0)
        await request?.(vias[turn % vias.length]!).catch((error: unknown) => {
          refusal = `; membership.${change} has failed: ${messageOf(error)}`
        })
      await sleep(clock, milliseconds(POLL_MS))
    }
  }

  /**
   * The nodes that can take a request about `name`: the other responding nodes, or the node itself if there are none.
   */
  private listRequestTargets({ views }: Members, name: string): readonly ClusterNode[] {
    const answering = this.nodes.filter((node) => node.name in views)
    const others = answering.filter((node) => node.name !== name)
    return others.length > 0 ? others : answering
  }

  private async askForList(via: ClusterNode): Promise<MemberList> {
    const { protocol, messages, cluster, clock } = this.parts
    const ask = () => this.ask((signal) => protocol.view(via, this.nodes, signal, messages, cluster()))
    return parseMemberList(await withDeadline(clock, VIEW_LIMIT_MS, ask, () => new Error('no answer')), this.nodes)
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
