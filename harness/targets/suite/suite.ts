/**
 * Finds out what each recorded request needs before it. A recording does not show where a test begins, and tests may
 * run at the same time. So only the values count: IDs and tokens from answers, cookies, and names that a test has sent.
 */
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { decode, type Exchange, isGraphQl, isWrite, listCookies } from '../har/read.ts'
import { VisitWriter } from '../har/write.ts'
import {
  addRoutes,
  isAboutCredentials,
  isKeyName,
  isLogin,
  listSent,
  PARAMETER,
  type Routed,
  splitPath,
} from './routes.ts'

export interface Needs {
  /** The requests without which it cannot be made. */
  readonly certain: readonly Routed[]
  /** The writes that have first sent a name which its body or its query repeats. */
  readonly likely: readonly Routed[]
  /** The IDs in its path that nothing explains, as those of rows which a test has put into the database. */
  readonly unknownIds: number
}

const hasSucceeded = (exchange: Exchange): boolean => {
  const { errors } = fieldsOf(exchange.answer)
  if (isGraphQl(exchange) && Array.isArray(errors) && errors.length > 0) return false
  return isWrite(exchange)
    ? exchange.status < 400
    : exchange.status < 300 && !exchange.isAsset && /^(GET|POST)$/.test(exchange.method)
}

export class Suite {
  /** All writes by their routes, also those that have failed. */
  readonly routes: ReadonlyMap<string, readonly Routed[]>
  /** The writes and the reads that have succeeded. */
  readonly exchanges: readonly Routed[]
  private readonly positions: ReadonlyMap<Exchange, number>
  /** Requests with the same number share their cookies. */
  private readonly sessions = new Map<Exchange, number>()
  /** For each name, the writes that have sent it. */
  private readonly senders = new Map<string, Routed[]>()
  private readonly needs = new Map<Routed, Needs>()
  private readonly writer: VisitWriter

  /** @param site the origin that a bare path goes to */
  constructor(
    recorded: readonly Exchange[],
    readonly site: string,
  ) {
    const all = addRoutes(recorded, site)
    this.routes = Map.groupBy(all.filter(isWrite), ({ route }) => route)
    this.exchanges = all.filter(hasSucceeded)
    this.positions = new Map(this.exchanges.map((one, nth) => [one, nth]))
    this.followCookies(all)
    for (const write of this.exchanges.filter(isWrite)) {
      const names = listSent(write).flatMap(([name, value]) => (isKeyName(name) ? value : []))
      if (write.method === 'PUT') names.push(decode(splitPath(write).at(-1)!))
      for (const name of new Set(names)) this.senders.getOrInsert(name, []).push(write)
    }
    const findUser = (exchange: Exchange): string => `${this.sessions.get(exchange)}`
    this.writer = new VisitWriter({ site, exchanges: this.exchanges, findUser, formatSecret: () => '' })
  }

  /** -1 for a request that has failed. */
  locate(exchange: Exchange): number {
    return this.positions.get(exchange) ?? -1
  }

  findSession(exchange: Exchange): number | undefined {
    return this.sessions.get(exchange)
  }

  findNeeds(exchange: Routed): Needs {
    return this.needs.getOrInsertComputed(exchange, () => {
      const { sources, own } = this.writer.inspect(exchange)
      const isCreation = (value: string): boolean =>
        exchange.method === 'PUT' && decode(splitPath(exchange).at(-1)!) === value
      const route = exchange.route.split(' ')[1]!.split('/')
      const ids = splitPath(exchange).flatMap((part, nth) => (route[nth] === PARAMETER ? decode(part) : []))
      const named = own.filter(({ value, place }) => (place.prefix ? ids.includes(value) : isKeyName(place.name)))
      const found = named.map((one) => ({ ...one, sender: this.findSender(one.value, exchange) }))
      const isCertain = ({ place }: (typeof found)[number]): boolean =>
        place.prefix !== undefined || place.isHeader || isLogin(exchange)
      const listSenders = (some: typeof found) => some.flatMap(({ sender }) => sender ?? [])
      return {
        certain: [...(sources as Set<Routed>), ...this.listLogin(exchange), ...listSenders(found.filter(isCertain))],
        likely: listSenders(found.filter((one) => !isCertain(one))),
        unknownIds: found.filter(({ value, place, sender }) => place.prefix && !sender && !isCreation(value)).length,
      }
    })
  }

  /** Returns these requests and all that they need, in their recorded order. */
  complete(some: readonly Routed[], withLikely = false): readonly Routed[] {
    const all = new Set(some)
    for (const one of all) {
      const { certain, likely } = this.findNeeds(one)
      for (const needed of withLikely ? [...certain, ...likely] : certain) all.add(needed)
    }
    return [...all].toSorted((a, b) => this.locate(a) - this.locate(b))
  }

  /** The first route that has sent a name creates the thing. Tests may reset the data, so its latest call counts. */
  private findSender(name: string, exchange: Routed): Routed | undefined {
    const earlier = (this.senders.get(name) ?? []).filter((one) => this.locate(one) < this.locate(exchange))
    const { route } = earlier.find((one) => !isLogin(one)) ?? exchange
    return route === exchange.route ? undefined : earlier.findLast((one) => one.route === route)
  }

  /** A session may get a new cookie with each answer, but only its last login matters. */
  private listLogin(exchange: Routed): readonly Routed[] {
    if (listCookies(exchange).length === 0 || isLogin(exchange)) return []
    const isOwn = (one: Routed): boolean => this.sessions.get(one) === this.sessions.get(exchange)
    const earlier = this.exchanges.slice(0, this.locate(exchange))
    const login = earlier.findLast((one) => isOwn(one) && one.newCookies.length > 0 && isAboutCredentials(one))
    return login ? [login] : []
  }

  private followCookies(all: readonly Routed[]): void {
    const owners = new Map<string, number>()
    for (const [nth, exchange] of all.entries()) {
      // A short cookie, such as the language, may be the same for all users.
      const sent = listCookies(exchange).toSorted(([, a], [, b]) => b.length - a.length)
      const session = sent.map((pair) => owners.get(pair.join('='))).find((one) => one !== undefined) ?? nth
      this.sessions.set(exchange, session)
      for (const pair of exchange.newCookies) owners.set(pair.join('='), session)
    }
  }
}
