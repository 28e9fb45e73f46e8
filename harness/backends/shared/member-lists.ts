/** Checks the member lists that nodes report, and finds the one that holds for the cluster. */
import { inspect } from 'node:util'
import { fieldsOf, isRecord } from '../../../checkers/core/js-values.ts'
import type { MemberList, Members } from '../../plugin/capabilities/membership.ts'
import type { Member } from '../../plugin/members.ts'

/** A system's `membership.view` has a mistake, so it is useless to ask again. */
export class WrongList extends Error {}

/** Checks what `membership.view` has returned, and adds the defaults. @throws WrongList */
export const parseMemberList = (answer: unknown, nodes: readonly Member[]): MemberList => {
  const { members, pending = [], identities = {} } = fieldsOf(answer)
  if (!Array.isArray(members) || !Array.isArray(pending) || !isRecord(identities)) {
    const found = inspect(answer, { breakLength: Infinity, maxArrayLength: 5, maxStringLength: 40, depth: 1 })
    throw new WrongList(`membership.view has returned ${found}; expected { members: [NAME, …] }`)
  }
  const names = nodes.map(({ name }) => name)
  const strangers = [...members, ...pending].filter((name) => !names.includes(name))
  if (strangers.length > 0)
    throw new WrongList(`membership.view lists ${inspect(strangers[0])}; expected names of nodes: ${names.join(', ')}`)
  // A system may list a replaced node twice, under its old and its new identity.
  return { members: [...new Set(members)], pending, identities: identities as MemberList['identities'] }
}

export const isListed = ({ members, pending }: MemberList, name: string): boolean =>
  members.includes(name) || pending.includes(name)

const keyOf = ({ members, pending }: MemberList): string =>
  [members.toSorted().join(), pending.toSorted().join()].join('/')

/** Whether a majority of the members in this list report the same list. Removed nodes may still report a stale one. */
export const hasMajority = (list: MemberList, views: Members['views']): boolean => {
  const key = keyOf(list)
  const agree = list.members.filter((name) => views[name] && keyOf(views[name]) === key)
  return agree.length > list.members.length / 2
}

/** The list on which a majority of its members agree, or else the most frequent one. */
export const chooseList = (views: Members['views']): MemberList | undefined => {
  const groups = [...Map.groupBy(Object.values(views), keyOf).values()].toSorted((a, b) => b.length - a.length)
  const lists = groups.map(([first]) => first!)
  return lists.find((list) => hasMajority(list, views)) ?? lists[0]
}
