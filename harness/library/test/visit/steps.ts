/** Runs the steps and the reads of a visit. On virtual time, this code runs under the supervisor. */

import type { CookieJar } from 'tough-cookie'
import { formatStepError } from '../../../../checkers/core/operation-errors.ts'
import {
  type Answer,
  NO_ANSWER,
  NOT_SENT,
  type StepInput,
} from '../../../../checkers/data-types/invariants/visits/orders.ts'
import { BrokenClient, DefiniteError, messageOf, Refused } from '../../../base/errors.ts'
import { formatDidYouMean } from '../../../base/suggestion.ts'
import type { AppCall, CallContext } from '../app.ts'
import { isAssertionError } from '../checks.ts'
import { perform, requireJson } from '../perform.ts'
import { isRefusal } from '../statuses.ts'
import type { Step, TestDefinition } from '../types.ts'
import { replaceKeys, StepKeys, type WriteRequest } from './keys.ts'
import { StepWrites } from './writes.ts'

/** A pool may need a few requests to find its broken connections. */
const READ_ATTEMPTS = 4
const PAUSE_MS = 100

/** The first success of a step. */
interface Success {
  readonly result: unknown
  /** The cookies of each user afterwards, as JSON. */
  readonly cookies: ReadonlyMap<string, string>
}

/** How a function of a step or a read has ended. */
interface Attempt extends Partial<Pick<Success, 'result'>>, Pick<Success, 'cookies'> {
  readonly error?: unknown
  readonly call: AppCall
  readonly $uses: readonly string[]
}

interface BegunStep {
  readonly writes: StepWrites
  /** The idempotency keys that it has written. */
  readonly keys: readonly string[]
  readonly end: Promise<Attempt>
}

class MissingResult extends Error {}

export class VisitSteps {
  private readonly names: readonly string[]
  private readonly successes = new Map<string, Success>()
  private readonly keys = new StepKeys()
  /** The calls that a reference makes in parts. */
  private readonly held = new Map<number, BegunStep>()

  /** @param cookies those that `setup` has got */
  constructor(
    private readonly test: TestDefinition,
    private readonly Jar: typeof CookieJar,
    private readonly cookies: Success['cookies'],
  ) {
    this.names = Object.keys(test.visit!)
  }

  /** @throws Refused with an `Answer`; any other error stands for an unknown outcome */
  async callStep(name: string, input: StepInput, context: CallContext): Promise<Answer> {
    const { id, until = Infinity } = input?.part ?? {}
    const begin = (): BegunStep => this.begin(name, input, context)
    const { writes, keys, end } = id === undefined ? begin() : this.held.getOrInsertComputed(id, begin)
    const made = await Promise.race([end, writes.allow(until)])
    if (made === undefined) return {}
    const { call, result, error, cookies, $uses } = made
    const { status } = call
    const earlier = writes.earlier > 0 && { $earlierWrites: writes.earlier }
    if (error instanceof MissingResult && call.httpWrites === 0) throw new Refused({ status: NOT_SENT })
    const body = error instanceof Refused ? error.value : (result ?? (error && messageOf(error)))
    const isRefused = isRefusal(status ?? 0) || error instanceof Refused
    // A client that retries may be refused because its first attempt has succeeded.
    if (isRefused && !writes.hasUnknown)
      throw new Refused({ status: isRefusal(status ?? 0) ? status : 'a refusal', body, ...earlier })
    if ((error instanceof DefiniteError && !isRefused) || isAssertionError(error)) throw error
    if (error !== undefined || status! >= 400)
      throw status || earlier ? new Error(formatStepError(status, messageOf(error ?? ''), writes.earlier)) : error
    if (!input?.isUnheard && !this.successes.has(name)) this.successes.set(name, { result, cookies })
    const notes = { ...($uses[0] && { $uses }), ...(keys.length > 0 && ({ $hasIdempotencyKey: true } as const)) }
    return { ...(status && { status }), body: result, ...notes, ...earlier }
  }

  private begin(name: string, input: StepInput, context: CallContext): BegunStep {
    const earlier = this.names.slice(0, this.names.indexOf(name))
    const keys: string[] = []
    // A client that retries sends its key again, and must get the same replacement.
    const replace = (written: string): string => {
      if (!keys.includes(written)) keys.push(written)
      return this.keys.choose(`${name} ${keys.indexOf(written)}`, input?.key, written)
    }
    const writes = new StepWrites()
    const own = { ...context, writes, onWrite: (request: WriteRequest) => replaceKeys(request, replace) }
    return { writes, keys, end: this.attempt(`visit.${name}`, this.test.visit![name]!, own, earlier, input?.without) }
  }

  async readAll(context: CallContext): Promise<Record<string, Answer>> {
    const answers: Record<string, Answer> = {}
    for (const [name, read] of Object.entries(this.test.reads!)) answers[name] = await this.read(name, read, context)
    return answers
  }

  /** An error is an answer too, because a half-made thing often breaks the page that lists it. */
  private async read(name: string, read: Step, context: CallContext): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      const { call, result, error } = await this.attempt(`reads.${name}`, read, context, this.names)
      context.signal.throwIfAborted()
      const { status = 0 } = call
      if (error instanceof MissingResult) return { status: NOT_SENT }
      if (isRefusal(status)) return { status }
      if (error === undefined && status < 400) return { ...(status && { status }), body: result }
      if (attempt === READ_ATTEMPTS)
        return status >= 400 ? { status } : { status: status ? 'an error' : NO_ANSWER, body: messageOf(error) }
      await context.target.cluster.sleep(PAUSE_MS * attempt)
    }
  }

  /** Its requests depend only on the `earlier` steps, so that two calls of one step send the same in any order. */
  private async attempt(
    place: string,
    step: Step,
    context: CallContext,
    earlier: readonly string[],
    without: readonly string[] = [],
  ): Promise<Attempt> {
    const heard = earlier.filter((name) => this.successes.has(name) && !without.includes(name))
    const used = new Set<string>()
    const get = (_: object, name: string): unknown => {
      if (!earlier.includes(name))
        throw new BrokenClient(`"${String(name)}" is no earlier step${formatDidYouMean(String(name), earlier)}`)
      if (!heard.includes(name)) throw new MissingResult()
      used.add(name)
      return structuredClone(this.successes.get(name)!.result)
    }
    const saved = this.successes.get(heard.at(-1)!)?.cookies ?? this.cookies
    const jars = openJars(this.Jar, saved)
    let call!: AppCall
    const work = perform(place, { ...context, findJar: jars.find, isVisit: true }, (app, made) => {
      call = made
      return step(app, new Proxy({}, { get }))
    })
    const end: { result?: unknown; error?: unknown } = await work.then(
      (result) => ({ result: requireJson(place, result) }),
      (error: unknown) => ({ error: error ?? new Error('it threw nothing') }),
    )
    if (end.error instanceof BrokenClient) throw end.error
    return { ...end, call, $uses: [...used], cookies: jars.save() }
  }
}

/** Keeps a jar of cookies for each user. @param saved what they begin with */
export const openJars = (Jar: typeof CookieJar, saved: ReadonlyMap<string, string>) => {
  const jars = new Map<string, CookieJar>()
  return {
    find(user: string): CookieJar {
      return jars.getOrInsertComputed(user, () => (saved.has(user) ? Jar.deserializeSync(saved.get(user)!) : new Jar()))
    },
    save: () => new Map([...saved, ...[...jars].map(([user, jar]) => [user, JSON.stringify(jar)] as const)]),
  }
}
