/**
 * Proposes visits for each recorded route that writes, the shortest first. All of this is guessed, so a draft is run
 * before it is written (`commands/record/`).
 */
import { formatValue } from '../../../checkers/core/js-values.ts'
import { isSecretField } from '../../base/secret-rule.ts'
import { type Exchange, isWrite, listCookies } from '../har/read.ts'
import { makeUpSecret, type SecretVariables } from '../har/secrets.ts'
import { toVisitCode, VisitWriter, type WriterOptions } from '../har/write.ts'
import { type Read, ReadFinder } from './reads.ts'
import { isAboutCredentials, isLogin, type Routed } from './routes.ts'
import type { Suite } from './suite.ts'

/** So many calls of a route are compared, and the best ones get drafts. */
const CALLS = { compared: 12, drafted: 2 }
/** Earlier steps go to the setup. */
const MAX_STEPS = 6
const MAX_READS = { step: 3, visit: 8 }
/** How far back, in requests, a write may have prepared another, and how many writes are taken on suspicion. */
const WINDOW = 60
const MAX_SUSPECTS = 3

export interface Draft {
  /** The write for which it exists. */
  readonly target: Routed
  readonly setup: readonly Routed[]
  /** The steps, and the pages that they load. */
  readonly steps: readonly Routed[]
  /** A read just before the target, which may fill a cache. */
  readonly glance: Read | undefined
  readonly reads: readonly Read[]
  /** Whether the passwords and the random IDs that the suite has chosen are replaced. */
  readonly makesUpSecrets: boolean
}

export interface DraftCode {
  /** A module whose default export is the visit. */
  readonly text: string
  readonly variables: readonly string[]
  /** The names of the steps that write and of the reads. */
  readonly steps: ReadonlyMap<string, Routed>
  readonly reads: ReadonlyMap<string, Read>
}

const isStep = (exchange: Exchange): boolean => isWrite(exchange) || !exchange.isPage

export class Drafter {
  private readonly finder: ReadFinder

  constructor(
    private readonly suite: Suite,
    private readonly variables: SecretVariables,
  ) {
    this.finder = new ReadFinder(suite)
  }

  /** Returns the drafts for a route, or why it has none. */
  list(route: string): readonly Draft[] | string {
    const { suite } = this
    const all = suite.routes.get(route)!
    const calls = all.filter((one) => suite.locate(one) >= 0)
    if (calls.length === 0)
      return `it has never succeeded in the suite (${[...new Set(all.map(({ status }) => status))].join(', ')})`
    if (isLogin(calls[0]!)) return 'it is a login, which the visits make in their setup'
    const ranks = new Map(calls.slice(0, CALLS.compared).map((call) => [call, this.rank(call)]))
    const best = [...ranks.keys()].toSorted((a, b) => ranks.get(a)! - ranks.get(b)!).slice(0, CALLS.drafted)
    const drafts = best
      .flatMap((target) => this.listPreparations(target).map((needed) => this.draft(target, needed)))
      .filter(({ reads }) => reads.length > 0)
      .flatMap((draft) => [draft, { ...draft, makesUpSecrets: false }])
    const distinct = Map.groupBy(drafts, (draft) => this.format(draft).text)
    return drafts.length > 0
      ? [...distinct.values()].map(([first]) => first!)
      : 'the suite has no read that could show its effect'
  }

  format(draft: Draft): DraftCode {
    const { target, setup, glance, reads, makesUpSecrets } = draft
    const steps = draft.steps.flatMap((one) => (one === target && glance ? [glance.exchange, one] : one))
    const formatSecret: WriterOptions['formatSecret'] = (value, { name, isHeader }, exchange, nth) => {
      // A login and a header present a secret that the application already knows.
      const isChosen = isWrite(exchange) && !isLogin(exchange as Routed) && !(isHeader && isSecretField(name))
      return makesUpSecrets && isChosen ? makeUpSecret(value, name, nth) : this.variables.format(value, name)
    }
    const options = { site: this.suite.site, exchanges: [...setup, ...steps], setup, formatSecret }
    const writer = new VisitWriter({ ...options, findUser: this.nameUsers(draft) }, glance && [glance.exchange])
    const { helpers, fields, variables } = toVisitCode(writer.formatFields(reads.map(({ exchange }) => exchange)))
    return {
      text: `// A visit for ${target.route}. You may edit it: recording again keeps this file.\n${helpers}export default {\n${fields}\n}\n`,
      variables,
      steps: new Map(steps.filter(isWrite).map((one) => [writer.name(one), one])),
      reads: new Map(reads.map((read) => [writer.name(read.exchange), read])),
    }
  }

  /** Only a visit with the cookies of several users names them. */
  private nameUsers({ setup, steps, glance, reads }: Draft): (exchange: Exchange) => string | undefined {
    const likes = new Map<Exchange, Routed>(
      [...reads, ...(glance ? [glance] : [])].map((one) => [one.exchange, one.like]),
    )
    const findSession = (exchange: Exchange) => this.suite.findSession(likes.get(exchange) ?? exchange)
    const all = [...setup, ...steps, ...likes.values()]
    const users = [...new Set(all.filter((one) => listCookies(one).length > 0).map(findSession))]
    const isAlone = new Set(all.map(findSession)).size === 1
    return (exchange) => {
      const nth = users.indexOf(findSession(exchange))
      return isAlone || nth < 0 ? undefined : `user${nth + 1}`
    }
  }

  /** Lower is better. A call that replaces something has more to lose than the first one. */
  private rank(call: Routed): number {
    const needed = this.suite.complete([call])
    const unknownIds = needed.reduce((sum, one) => sum + this.suite.findNeeds(one).unknownIds, 0)
    const isProven = this.finder.listRecorded(call).proven.length > 0
    return 20 * unknownIds + (isProven ? 0 : 3) + (this.findReplaced(call) ? 0 : 5) + needed.filter(isStep).length
  }

  private listWritesBefore(call: Routed): readonly Routed[] {
    const at = this.suite.locate(call)
    return this.suite.exchanges.slice(Math.max(0, at - WINDOW), at).filter(isWrite)
  }

  /** The earlier PUT that has created what this one replaces. */
  private findReplaced(call: Routed): Routed | undefined {
    if (
      call.method !== 'PUT' ||
      this.suite.complete([call]).some((one) => one !== call && isWrite(one) && !isAboutCredentials(one))
    )
      return undefined
    return this.listWritesBefore(call).findLast(
      (one) =>
        one.route === call.route && one.url.href === call.url.href && formatValue(one.body) !== formatValue(call.body),
    )
  }

  /**
   * Lists more and more of what a call may need: what its values prove; the other writes to the same things; the last
   * writes of its user; and the first writes of the suite, which may install the application.
   */
  private listPreparations(target: Routed): readonly (readonly Routed[])[] {
    const { suite } = this
    const replaced = this.findReplaced(target)
    const least = suite.complete(replaced ? [replaced, target] : [target])
    const named = suite.complete(least, true)
    const isThing = (one: Routed): boolean => isWrite(one) && !isAboutCredentials(one)
    const listUsers = (one: Routed): string =>
      suite
        .complete([one])
        .filter(isAboutCredentials)
        .map((login) => suite.locate(login))
        .join()
    const before = this.listWritesBefore(target).filter((one) => isThing(one) && !named.includes(one))
    const related = before.filter((one) =>
      suite.complete([one]).some((other) => isThing(other) && named.includes(other)),
    )
    const recent = before.filter((one) => one.route !== target.route && listUsers(one) === listUsers(target))
    const first = suite.exchanges.slice(0, suite.locate(target)).filter(isWrite).slice(0, MAX_SUSPECTS)
    const suspects = [
      related,
      [...related, ...recent.slice(-1)],
      [...related, ...recent.slice(-MAX_SUSPECTS)],
      [...related, ...first],
    ]
    return [least, ...suspects.map((more) => suite.complete([...named, ...more], true))]
  }

  private draft(target: Routed, needed: readonly Routed[]): Draft {
    const { suite, finder } = this
    const reads = this.chooseReads(target, needed)
    const all = suite.complete([
      ...needed,
      ...reads.flatMap(({ like }) => (isWrite(like) ? [] : suite.findNeeds(like).certain)),
    ])
    const isEarly = (one: Routed): boolean => !suite.complete([one], true).includes(target)
    const logins = suite.complete(all.filter((one) => isAboutCredentials(one) && isEarly(one)))
    const surplus = all.filter((one) => isStep(one) && !logins.includes(one)).slice(0, -MAX_STEPS)
    const setup = suite.complete([...logins, ...surplus.filter(isEarly)])
    const same = target.method === 'POST' ? undefined : finder.findSame(target)
    // A thing that does not exist yet is in no cache.
    const exists = needed.some((one) => one !== target && isWrite(one))
    const glance = exists && same && !same.exchange.isPage ? same : undefined
    return { target, setup, steps: all.filter((one) => !setup.includes(one)), glance, reads, makesUpSecrets: true }
  }

  /** The reads for the target come first. A read may need a further login, but no further write. */
  private chooseReads(target: Routed, needed: readonly Routed[]): readonly Read[] {
    const { suite } = this
    const isPossible = ({ like }: Read): boolean =>
      isWrite(like) ||
      suite
        .complete([like])
        .every((one) => one === like || needed.includes(one) || isAboutCredentials(one) || !isStep(one))
    // Another user's read costs a login, and mostly belongs to another test.
    const countLogins = ({ like }: Read): number =>
      suite.complete([like]).filter((one) => isWrite(one) && !needed.includes(one)).length
    const chosen = new Map<string, Read>()
    for (const write of [
      target,
      ...needed.filter((one) => one !== target && isWrite(one) && !isAboutCredentials(one)),
    ]) {
      const possible = this.finder.list(write).filter(isPossible)
      const own = possible.filter((read) => countLogins(read) === 0)
      const byRoute = Map.groupBy(own.length > 0 ? own : possible.slice(0, 1), ({ exchange }) => exchange.route)
      for (const [route, [read]] of [...byRoute].slice(0, MAX_READS.step)) chosen.getOrInsert(route, read!)
    }
    return [...chosen.values()].slice(0, MAX_READS.visit)
  }
}
