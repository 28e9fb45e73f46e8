/** The assertions of simulated nodes. All nodes share one process and one true clock, so invariants can span them. */
import { isDeepStrictEqual } from 'node:util'
import { omitUndefined } from '../../../../results/defined.ts'
import { UsageError } from '../../../base/errors.ts'
import type { Assertions, Invariants } from '../../../plugin/assertions.ts'
import { type AssertionSink, createAssertions, formatDetails, toJson } from '../node/assertions.ts'
import type { AssertionLog } from './log.ts'

type Key = string | number

/** The value that an invariant remembers for a key, and its origin. */
interface Claim {
  readonly value: unknown
  readonly node: string
  readonly atMs: number
  readonly untilMs?: number
}

/** The claims by message and key. */
type Memory = Map<string, Map<Key, Claim>>

export class SimulatedAssertions {
  private readonly cluster: Memory = new Map()
  private readonly disks = new Map<string, Memory>()

  /** @param nowMs the true time */
  constructor(
    private readonly log: AssertionLog,
    private readonly nowMs: () => number,
  ) {}

  /** Returns the assertions for a new process of a node. @param disk changes whenever the node's disk is wiped */
  start(node: string, disk: number): Assertions {
    const { log, disks } = this
    const sink: AssertionSink = {
      announce: (message) => log.announce(message),
      evaluate: (message) => log.evaluate(message),
      reach: (message) => log.reach(message),
      fail: (message, details) => log.fail({ node, message, ...omitUndefined({ details: formatDetails(details) }) }),
    }
    const own = disks.getOrInsertComputed(`${node}/${disk}`, () => new Map())
    return createAssertions(sink, {
      cluster: this.createInvariants(this.cluster, node, sink),
      node: this.createInvariants(own, node, sink),
    })
  }

  private createInvariants(memory: Memory, node: string, sink: AssertionSink): Invariants {
    const { nowMs } = this
    const claimsOf = (message: string, key: Key): Map<Key, Claim> => {
      // An object as the key would never equal an earlier one, so the invariant could not fail.
      if (typeof message !== 'string' || (typeof key !== 'string' && typeof key !== 'number'))
        throw new UsageError('world.assert: an invariant expects a message, and then a string or a number as its key')
      return memory.get(message) ?? memory.set(message, new Map()).get(message)!
    }
    const fail = (message: string, key: Key, value: unknown, earlier: Claim): void => {
      const { atMs, untilMs, ...rest } = earlier
      const times = omitUndefined({ atS: toSeconds(atMs), untilS: untilMs && toSeconds(untilMs) })
      sink.fail(message, { key, value, earlier: { ...rest, ...times } })
    }
    return {
      unique: (message, key, value) => {
        const claims = claimsOf(message, key)
        const earlier = claims.get(key)
        if (earlier === undefined) claims.set(key, { value, node, atMs: nowMs() })
        else if (!isSame(earlier.value, value)) fail(message, key, value, earlier)
      },
      raise: (message, key, value) => {
        requireNumber(message, value)
        const claims = claimsOf(message, key)
        const earlier = claims.get(key)
        if (earlier === undefined || value > (earlier.value as number)) claims.set(key, { value, node, atMs: nowMs() })
      },
      atLeast: (message, key, value) => {
        const earlier = claimsOf(message, key).get(key)
        // A value that the node has forgotten altogether, such as undefined, fails too.
        if (earlier !== undefined && !(value >= (earlier.value as number))) fail(message, key, value, earlier)
      },
      exclusive: (message, key, holder, ms) => {
        requireNumber(message, ms)
        const claims = claimsOf(message, key)
        const earlier = claims.get(key)
        const atMs = nowMs()
        if (earlier === undefined || earlier.value === holder || earlier.untilMs! <= atMs)
          claims.set(key, { value: holder, node, atMs, untilMs: atMs + ms })
        else if (ms > 0) fail(message, key, holder, earlier)
      },
    }
  }
}

const requireNumber = (message: string, value: unknown): void => {
  if (typeof value !== 'number' || Number.isNaN(value))
    throw new UsageError(`world.assert: "${message}": expected a number, found ${String(value)}`)
}

const toSeconds = (ms: number): number => Math.round(ms * 1000) / 1e6

/** Values are compared as JSON, because a message may or may not have been copied on its way. */
const isSame = (a: unknown, b: unknown): boolean => {
  if (a === b) return true
  const [one, other] = [toJson(a), toJson(b)]
  return one === other || isDeepStrictEqual(JSON.parse(one), JSON.parse(other))
}
