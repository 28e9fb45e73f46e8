/** Proposes the reads that may show the effect of a write. A run of the visit then tells which of them do. */
import { formatValue } from '../../../checkers/core/js-values.ts'
import { listLeaves, readAnswerText } from '../har/origins.ts'
import { isWrite } from '../har/read.ts'
import { isKeyName, listSent, PARAMETER, type Routed, splitPath } from './routes.ts'
import type { Suite } from './suite.ts'

/** A test reads within this many requests after its write, even if others run beside it. */
const WINDOW = 60
/** A shorter text occurs in an answer by chance. */
const MIN_TEXT_LENGTH = 3
/** These belong to one write. */
const WRITE_HEADERS = /idempoten|[cx]srf|content-/

/** A read that is made like one that was recorded. */
export interface Read {
  readonly exchange: Routed
  /** The recorded request whose user makes it, and whose IDs it has. */
  readonly like: Routed
}

/** What the test has chosen for a write, and the long IDs that it has got. */
const listTexts = (write: Routed): readonly string[] => {
  const keys = write.headers.filter(([name]) => name.includes('idempoten'))
  const ids = listLeaves(write.answer).flatMap(({ access, value }) => (isKeyName(access) ? `${value}` : []))
  return [...[...listSent(write), ...keys].map(([, value]) => value), ...ids]
    .filter((text) => text.length >= MIN_TEXT_LENGTH && !/^(true|false|null)$/.test(text))
    .map((text) => JSON.stringify(text).slice(1, -1))
}

export class ReadFinder {
  /** One read of each route. */
  private readonly samples: ReadonlyMap<string, Routed>

  constructor(private readonly suite: Suite) {
    this.samples = new Map(suite.exchanges.filter(({ method }) => method === 'GET').map((one) => [one.route, one]))
  }

  /** The likeliest come first. */
  list(write: Routed): readonly Read[] {
    const { proven, next } = this.listRecorded(write)
    const toRead = (like: Routed): Read => ({ exchange: { ...like }, like })
    const [same, above] = [this.findSame(write), this.listAbove(write)]
    return [...proven.map(toRead), ...(same ? [same] : []), ...this.listCreated(write), ...above, ...next.map(toRead)]
  }

  /** The read of the write's own URL, if the suite uses that route. */
  findSame(write: Routed): Read | undefined {
    return this.imitate(write, splitPath(write), write.route.split(' ')[1]!)
  }

  /**
   * A later read proves the effect if it has a value of the write, or if its answer has changed across the write.
   * `next` has the others that follow it at once.
   */
  listRecorded(write: Routed): { readonly proven: readonly Routed[]; readonly next: readonly Routed[] } {
    const { suite } = this
    const at = suite.locate(write)
    const before = suite.exchanges.slice(Math.max(0, at - WINDOW), at)
    const after = suite.exchanges.slice(at + 1, at + 1 + WINDOW)
    const texts = listTexts(write)
    const end = after.findIndex(isWrite)
    const next = end < 0 ? after : after.slice(0, end)
    const isProof = (read: Routed): boolean => {
      const earlier = before.findLast(
        (one) => !isWrite(one) && one.url.href === read.url.href && one.route === read.route,
      )
      const old = earlier ? readAnswerText(earlier) : ''
      if (texts.some((text) => readAnswerText(read).includes(text) && !old.includes(text))) return true
      return earlier !== undefined && next.includes(read) && formatValue(earlier.answer) !== formatValue(read.answer)
    }
    return { proven: after.filter((one) => !isWrite(one) && isProof(one)), next }
  }

  /** The reads of the things that contain the write's own, such as `/teams/7` and `/teams` for `/teams/7/members`. */
  private listAbove(write: Routed): readonly Read[] {
    const [path, route] = [splitPath(write), write.route.split(' ')[1]!.split('/')]
    const lengths = path.map((_, nth) => path.length - 1 - nth).filter((length) => length > 1)
    return lengths.flatMap(
      (length) => this.imitate(write, path.slice(0, length), route.slice(0, length).join('/')) ?? [],
    )
  }

  /** The read of what the write has created, such as `/members/3` or `/teams/7/members/3`. */
  private listCreated(write: Routed): readonly Read[] {
    const path = splitPath(write)
    const leaves = listLeaves(write.answer).filter(({ access }) => /^(\.\w+)?\._?(id|uuid|slug)$/.test(access))
    const own = `${write.route.split(' ')[1]}/${PARAMETER}`
    const flat = [...this.samples.keys()]
      .map((route) => route.slice('GET '.length))
      .filter((route) => route.endsWith(`/${path.at(-1)}/${PARAMETER}`) && route.split(PARAMETER).length === 2)
    return leaves.slice(0, 2).flatMap(({ value }) => {
      const id = encodeURIComponent(`${value}`)
      const toPath = (route: string) => (route === own ? [...path, id] : ['', ...route.split('/').slice(1, -1), id])
      return [...new Set([own, ...flat])].flatMap((route) => this.imitate(write, toPath(route), route) ?? [])
    })
  }

  private imitate(write: Routed, path: readonly string[], route: string): Read | undefined {
    const sample = this.samples.get(`GET ${route}`)
    if (sample === undefined) return undefined
    const url = new URL(sample.url.origin)
    url.pathname = path.join('/') + (/.\/$/.test(sample.url.pathname) ? '/' : '')
    const headers = write.headers.filter(([name]) => !WRITE_HEADERS.test(name))
    return { exchange: { ...sample, url, headers, answer: null, newCookies: [] }, like: write }
  }
}
