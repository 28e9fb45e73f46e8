/**
 * The application is its own model: a disturbed run must end as some undisturbed order of the same calls does. That is
 * linearizability with the program as its specification (Burckhardt et al., "Line-Up", 2010).
 */
import type { Anomaly, Checker, Rule, Stats, Verdict } from '../../../core/checker.ts'
import type { History, Operation } from '../../../core/history/history.ts'
import { situationFromStat, withRules } from '../../../core/rule.ts'
import { visitRules } from '../../../rules/visits.ts'
import { findPhaseStart } from '../../../run/phases.ts'
import { findObservations, readEpisodes } from '../../../shared/fault-events.ts'
import { LISTS, listOperations, quoteValue } from '../calls.ts'
import { excuseAllowed, excuseMasked, withIgnoredFields } from './excuses.ts'
import type { View, VisitSettings } from './orders.ts'
import { endsBefore, NO_ANSWER, NOT_SENT, readAnswer, readPart, readView, toSerialCalls } from './orders.ts'
import { listSplitOrders, listWholeOrders } from './parts.ts'
import { NoiseLearner } from './patterns.ts'
import { judgeLateReads } from './recovery.ts'
import type { Fit, ReferenceResult, WithReferences } from './references.ts'
import {
  countDifferences,
  fetchReference,
  fitViews,
  formatStatus,
  listWrongFields,
  MissingReference,
  NOT_RUN,
} from './references.ts'
import type { Pace, Variant } from './variants.ts'
import { isRepetition, listPaces, otherSeeds, plain, readLate, restingVariants, shifted, slow } from './variants.ts'

type VisitRule = keyof typeof visitRules
export const BACKGROUND_WORK = 'background-work'
/** What a test can accept. */
export type VisitAllowance = VisitRule | typeof BACKGROUND_WORK

export interface AtomicSettings extends VisitSettings {
  readonly allow: readonly VisitAllowance[]
}

type Variants = readonly Variant[]

const USUAL: Variants = [plain, shifted]
/** After faults that last longer than this, the ages of things may be other words; s. */
const BRIEF_S = 4
const MAX_ORDERS = 24
const SHOWN_DIFFERENCES = 3

const describeCalls = (calls: readonly Operation[], answers: View['answers']): string =>
  calls
    .map((call, nth) => {
      const until = readPart(call)?.until
      return `${call.invoke.f} ${until ? `stops after write ${until}` : `gets ${formatStatus(answers[nth]!)}`}`
    })
    .join(' and ')

const listSome = (differences: readonly string[]): string => {
  const more = differences.length - SHOWN_DIFFERENCES
  return differences.slice(0, SHOWN_DIFFERENCES).join('; ') + (more > 0 ? `; and ${more} more` : '')
}

class VisitJudge {
  private readonly calls: readonly Operation[]
  private readonly racing: readonly Operation[]
  private readonly hasFaults: boolean

  constructor(
    private readonly history: History,
    private readonly seen: View,
    private readonly settings: AtomicSettings,
  ) {
    const calls = listOperations(history, settings.steps).filter((call) => readAnswer(call).status !== NOT_SENT)
    this.calls = calls
    this.racing = calls.filter((one) => calls.some((other) => other !== one && overlaps(one, other)))
    this.hasFaults = readEpisodes(history).length > 0
  }

  *judge(): WithReferences<Verdict> {
    const isUndisturbed = !this.hasFaults && this.racing.length === 0
    const problem = isUndisturbed && this.findBrokenPart()
    if (problem) return { valid: 'unknown', code: 'unexpected-error', reason: `without any fault, ${problem}` }
    const fits: Fit[] = []
    let overtaking: Fit | undefined
    const tookS = (findPhaseStart(this.history, 'final')! - (findPhaseStart(this.history, 'main') ?? 0)) / 1e9
    const late = tookS > BRIEF_S ? [readLate(2 ** Math.ceil(Math.log2(tookS)))] : []
    // Only a run that seems wrong pays for further references.
    for (const isThorough of [false, true]) {
      fits.length = 0
      for (const order of this.listOrders(fits)) {
        if (fits.length === MAX_ORDERS) return { valid: 'unknown', reason: `its calls have over ${MAX_ORDERS} orders` }
        const [calmer, paced] = isThorough ? [[...USUAL, ...late], this.listPacedVariants(order)] : [USUAL, []]
        const fit = yield* this.fit(order, [...calmer, ...paced])
        const isDoubtful = isUndisturbed && fit.noise.disagreements.length > 0
        const isFitting = countDifferences(fit) === 0 && !isDoubtful
        const calm = isFitting ? yield* this.findOvertaking(order, calmer) : undefined
        if (isFitting && !calm) return yield* this.pass(fit, isUndisturbed)
        overtaking ??= calm
        fits.push(calm ?? fit)
      }
    }
    overtaking ??= this.hasOvertakenHeldWork() ? fits[0] : yield* this.findFitAtOtherPace(fits)
    if (overtaking && !isUndisturbed && (yield* this.hasLostLastCall(overtaking))) return this.fail(fits)
    if (overtaking) return yield* this.judgeOvertaking(overtaking, isUndisturbed)
    const verdict = this.judgeMismatch(fits, isUndisturbed)
    const random = verdict.valid === false && (yield* this.findFitWithOtherSeeds(fits))
    return random ? yield* this.pass(random, isUndisturbed) : verdict
  }

  /** @param fits gets the fit of each order before the next one is asked for */
  private *listOrders(fits: readonly Fit[]): Generator<readonly Operation[]> {
    yield* listWholeOrders(this.calls)
    const counts = fits.flatMap(({ order, reference }) =>
      order.map(({ invoke }, nth) => [invoke.f, reference.answers[nth]?.$earlierWrites ?? 0] as const),
    )
    yield* listSplitOrders(this.calls, new Map(counts.toSorted(([, a], [, b]) => a - b)))
  }

  /** A job may have legal states between its start and its end. Only the user can tell them from a race. */
  private *judgeOvertaking(calm: Fit, isUndisturbed: boolean): WithReferences<Verdict> {
    const step = this.calls.at(-1)!.invoke.f
    if (this.settings.allow.includes(BACKGROUND_WORK)) {
      const verdict = yield* this.pass(calm, isUndisturbed)
      return excuseAllowed(verdict, `${BACKGROUND_WORK} before ${step}`)
    }
    const found = listSome([...calm.reads, ...calm.answers])
    const reason = `${step} or a step before it came during background work, and then ${found}. That may be a race`
    return { valid: 'unknown', code: BACKGROUND_WORK, reason }
  }

  private judgeMismatch(fits: readonly Fit[], isUndisturbed: boolean): Verdict {
    // An undisturbed run is itself a reference.
    const own = isUndisturbed ? [...fits[0]!.answers, ...fits[0]!.reads] : []
    const disagreements = [...new Set([...fits.flatMap(({ noise }) => noise.disagreements), ...own])]
    // schism cannot shift a counter in Redis or in a process, and that may skip numbers too.
    const skips = fits.find(({ hasOnlyOtherIds }) => hasOnlyOtherIds)
    if (disagreements.length === 0 && !skips) return this.fail(fits)
    const doubt = disagreements[0]
      ? `runs without faults disagree: ${listSome(disagreements)}`
      : `a counter may have skipped a number: ${listSome([...skips!.answers, ...skips!.reads])}`
    const hasFixedId = disagreements.some((one) => /^the status .* or "4\d\d"$/.test(one))
    const advice = hasFixedId
      ? 'they have other IDs and tokens, so take each from an earlier answer'
      : 'atomic({ ignore }) leaves a field out'
    const reason = `${doubt}; ${advice}`
    return { valid: 'unknown', code: 'references-disagree', reason }
  }

  private *fit(order: readonly Operation[], variants: Variants, noise?: NoiseLearner): WithReferences<Fit> {
    return fitViews(order, this.seen.reads, yield* this.fetchViews(order, variants), this.settings.ignore, noise)
  }

  private listPaces(order: readonly Operation[]): readonly Pace[] {
    return listPaces(order, findPhaseStart(this.history, 'final')!)
  }

  private listPacedVariants(order: readonly Operation[]): Variants {
    return this.listPaces(order).map((pace) => pace(plain))
  }

  /**
   * A reference whose calls overtake background work may itself have a race. So a final state that only the pace
   * explains is no noise. Returns the differences from calmer references, if the run has such a state.
   */
  private *findOvertaking(order: readonly Operation[], variants: Variants): WithReferences<Fit | undefined> {
    let fit = yield* this.fit(order, variants)
    if (fit.reads.length === 0 && order.length > 1 && fit.noise.mayHideOutcome)
      fit = yield* this.fit(order, variants.with(0, slow), new NoiseLearner({ states: yield* this.findStates(order) }))
    return fit.reads.length > 0 ? fit : undefined
  }

  /** A duration varies with the pace too. But a state ceases to, once the calls wait until the jobs have ended. */
  private *findStates(order: readonly Operation[]): WithReferences<ReadonlySet<string>> {
    const learn = (views: readonly View[]) => fitViews([], views[0]!.reads, views, this.settings.ignore).noise
    const { plainFields } = learn(yield* this.fetchViews(order, [plain, slow]))
    if (plainFields.size === 0) return plainFields
    const durations = learn(yield* this.fetchViews(order, restingVariants)).plainFields
    return new Set([...plainFields].filter((path) => !durations.has(path)))
  }

  /** Another pace may also change a status or a length. Only references of that pace can then explain the run. */
  private *findFitAtOtherPace(fits: readonly Fit[]): WithReferences<Fit | undefined> {
    for (const fit of fits.filter((one) => one.noise.disagreements.length > 0 && countDifferences(one) > 0))
      for (const pace of this.listPaces(fit.order))
        if (countDifferences(yield* this.fit(fit.order, USUAL.map(pace))) === 0) return fit
    return undefined
  }

  /** Two seeds often make the same random choice. Further ones are costly, and can only explain other values. */
  private *findFitWithOtherSeeds(fits: readonly Fit[]): WithReferences<Fit | undefined> {
    const orders: Fit['order'][] = []
    for (const { order } of fits)
      if (countDifferences(yield* this.fit(order, USUAL, new NoiseLearner({ masksAll: true }))) === 0)
        orders.push(order)
    for (const variant of otherSeeds)
      for (const order of orders) {
        const variants = [...USUAL, variant]
        const fit = yield* this.fit(order, variants)
        if (countDifferences(fit) === 0 && !(yield* this.findOvertaking(order, variants))) return fit
      }
    return undefined
  }

  /** A call that has an effect at every pace must not vanish, unless its answer says so. */
  private *hasLostLastCall({ order, answers }: Fit): WithReferences<boolean> {
    if (order.at(-1)?.outcome !== 'ok' || answers.length > 0) return false
    const without = yield* this.fetchViews(order.slice(0, -1), USUAL)
    const lacksIt = ({ reads }: View) => countDifferences(fitViews([], reads, without, this.settings.ignore)) === 0
    if (!lacksIt(this.seen)) return false
    return !(yield* this.fetchViews(order, [...USUAL, ...this.listPacedVariants(order)])).some(lacksIt)
  }

  /** Whether a new step began while the work of a finished one was held. References may be too slow for that. */
  private hasOvertakenHeldWork(): boolean {
    const invocations = this.calls.map(({ invoke }) => invoke)
    const [last, previous] = invocations.toReversed()
    if (!last || !previous || this.racing.length > 0 || isRepetition(invocations, invocations.length - 1)) return false
    return readEpisodes(this.history).some(
      ({ effects, requestedAt, installedAt = Infinity, endedAt = Infinity }) =>
        effects.onlyDelays && (requestedAt < previous.time || installedAt < last.time) && last.time < endedAt,
    )
  }

  private *fetchViews(order: readonly Operation[], variants: Variants): WithReferences<readonly View[]> {
    const calls = toSerialCalls(order, this.settings.steps)
    const views: View[] = []
    for (const variant of variants) views.push(yield* fetchReference(variant(calls)))
    return views
  }

  /** The steps in their order must succeed, and then the reads. Other calls, as of a minimizer, may be refused. */
  private findBrokenPart(): string | undefined {
    const { steps } = this.settings
    const calls = listOperations(this.history, steps)
    if (calls.some(({ invoke }, nth) => invoke.f !== steps[nth])) return undefined
    const { f, error, value } = calls.find(({ outcome }) => outcome !== 'ok')?.completion ?? {}
    if (f !== undefined) return `the step ${f} fails: ${error ?? quoteValue(value)}`
    const reads = Object.entries(this.seen.reads)
    if (reads.length === 0) return 'the reads get no answer in time'
    const broken = reads.find(([, { status }]) => typeof status === 'string' || status! >= 500)
    return calls.length === steps.length && broken ? `the read ${broken[0]} fails: ${quoteValue(broken[1])}` : undefined
  }

  /** A step is tested only if the reads differ with and without it. */
  private *pass({ noise }: Fit, isUndisturbed: boolean): WithReferences<Verdict> {
    const { calls, settings } = this
    const firsts = calls.filter((call) => call === calls.find(({ invoke }) => invoke.f === call.invoke.f))
    const judged = isUndisturbed ? firsts : firsts.filter((call) => call === this.listDisturbed()[0])
    const unseen: string[] = []
    let refused = Object.keys(this.seen.reads)
    for (const call of judged) {
      const before = firsts.slice(0, firsts.indexOf(call))
      const [after] = yield* this.fetchViews([...before, call], [plain])
      const without = fitViews([], after!.reads, yield* this.fetchViews(before, USUAL), settings.ignore)
      refused = refused.filter((name) =>
        [after!, without.reference].every(({ reads }) => /^4|^not sent/.test(`${reads[name]?.status}`)),
      )
      if (countDifferences(without) === 0) unseen.push(call.invoke.f)
    }
    const tested = judged.map(({ invoke }) => invoke.f).filter((f) => !unseen.includes(f))
    const stats = {
      ...(tested[0] && this.countSituations()),
      ...Object.fromEntries(tested.map((f) => [`seen ${f}`, 1])),
    }
    const isBlind = unseen.length > 0 && judged[0]!.outcome === 'info'
    const notes = [...describeNoise(noise), ...(isBlind ? [`${LISTS.blind}: ${unseen[0]}`] : [])]
    if (isUndisturbed && firsts.length === settings.steps.length && refused[0])
      return { valid: 'unknown', code: 'unexpected-error', reason: `the read ${refused[0]} is refused after each step` }
    if (!isUndisturbed || unseen.length < settings.steps.length)
      return excuseMasked({ valid: true, stats, notes }, noise.masked)
    const reason = 'no read sees the effect of any step; expected reads that return what the steps have changed'
    return { valid: 'unknown', code: 'unexpected-answer', reason, stats, notes }
  }

  private countSituations(): Stats {
    const count = (wanted: Operation['outcome']) => this.listDisturbed().filter((one) => one.outcome === wanted).length
    const survivors = this.hasFaults ? count('ok') : 0
    return { races: this.racing.length >> 1, refusals: count('fail'), unknowns: count('info'), survivors }
  }

  /** The calls from the first one that has raced or failed. Without one, the last step with its repetitions. */
  private listDisturbed(): readonly Operation[] {
    const { calls, racing } = this
    const isLast = ({ invoke }: Operation) => invoke.f === calls.at(-1)!.invoke.f
    return calls.slice(calls.findIndex((call) => call.outcome !== 'ok' || racing.includes(call) || isLast(call)))
  }

  private chooseRule(fits: readonly Fit[]): VisitRule {
    const { calls, racing } = this
    const unknown = calls.filter(({ outcome }) => outcome === 'info')
    const isOnlyHeld = readEpisodes(this.history).every(({ effects }) => effects.onlyDelays)
    // Another fault may cause an error, and a server may cancel a call whose client has given up. Neither is a race.
    if (racing.length > 0 && unknown.every((call) => isOnlyHeld && readAnswer(call).status !== NO_ANSWER)) return 'race'
    if (unknown.length > 0) return 'partial-effect'
    if (this.listDisturbed()[0]?.outcome === 'fail') return 'refused-with-effect'
    return fits.some(({ reads }) => reads.length === 0) ? 'wrong-answer' : 'wrong-effect'
  }

  private fail(fits: readonly Fit[]): Verdict {
    const type = this.chooseRule(fits)
    const disturbed = this.listDisturbed()
    const explain = ({ order, reference, answers, reads }: Fit): string => {
      const own = order.filter((call) => disturbed.some(({ invoke }) => invoke.index === call.invoke.index))
      const said = describeCalls(own, reference.answers.slice(-own.length))
      const how = `${own[1] ? 'One after the other' : 'Undisturbed'}, ${said}. Compared with that`
      const differences = reads.length > 0 ? listSome(reads) : `${listSome(answers)}; the reads agree`
      return `${own[0] ? how : 'Compared with no such call'}, ${differences}`
    }
    // Only the whole effect of a call shows which part is missing.
    const countCalls = ({ order }: Fit) =>
      type === 'partial-effect' ? order.filter((call) => readPart(call)?.until === undefined).length : 0
    const sorted = fits.toSorted((a, b) => countCalls(b) - countCalls(a) || countDifferences(a) - countDifferences(b))
    const [nearest, ...others] = new Set(sorted.map(explain))
    const what = describeCalls(disturbed, disturbed.map(readAnswer)) || 'no step is called'
    const summary = `${this.racing.length > 0 ? 'together' : 'with the fault'}, ${what}. ${nearest}`
    const [stats, notes] = [this.countSituations(), describeNoise(sorted[0]!.noise)]
    if (this.settings.allow.includes(type))
      return excuseAllowed({ valid: true }, `${type} of ${disturbed[0]?.invoke.f}`)
    const proof = [...disturbed, ...listOperations(this.history, [this.settings.name]).slice(-1)]
    const cause = { fields: listWrongFields(sorted[0]!) }
    const anomaly: Anomaly = { type, summary, ops: proof.map(({ invoke }) => invoke.index), reasoning: others, cause }
    return { valid: false, anomalies: [anomaly], stats, notes }
  }
}

const overlaps = (one: Operation, other: Operation): boolean => !endsBefore(one, other) && !endsBefore(other, one)

const describeNoise = ({ masked, renamed }: Fit['noise']): readonly string[] => {
  const list = (paths: ReadonlySet<string>) =>
    [...new Set([...paths].map((path) => path.replace(/.*[.:]/, '')))].join(', ')
  return [
    ...(masked.size > 0 ? [`${LISTS.masked}: ${list(masked)}`] : []),
    ...(renamed.size > 0 ? [`${LISTS.renamed}: ${list(renamed)}`] : []),
  ]
}

export function* judgeVisit(history: History, settings: AtomicSettings): WithReferences<Verdict> {
  const seen = readView(history, settings)
  if (seen === undefined) return { valid: 'unknown', code: 'no-final-reads', reason: 'the run ended before its reads' }
  try {
    const judge = (reads: View['reads']) => new VisitJudge(history, { ...seen, reads }, settings).judge()
    const first = yield* judge(seen.reads)
    // More time cannot change an answer that a client has got.
    const mayHeal = first.valid === false && first.anomalies[0].type !== 'wrong-answer'
    return withIgnoredFields(mayHeal ? yield* judgeLateReads(history, settings, first, judge) : first, seen, settings)
  } catch (error) {
    if (!(error instanceof MissingReference)) throw error
    return { valid: 'unknown', code: 'no-reference', reason: `a run without faults is missing: ${error.message}` }
  }
}

const nameStepRule = (step: string): string => `step ${step}`

/** Whether the reads of a run see the effect of a step. @param rules how often the run has tested each */
export const isStepSeen = (
  step: string,
  rules: readonly { name: string; tested?: number | undefined }[] = [],
): boolean => rules.some(({ name, tested = 0 }) => name === nameStepRule(step) && tested > 0)

const toStepRule = (step: string): Rule => ({
  name: nameStepRule(step),
  says: `the effect of ${step} is compared`,
  broken: `broke the step ${step}`,
  source: 'the test file',
  situation: situationFromStat(`seen ${step}`, `a read that sees the effect of ${step}`),
})

/** Judges a visit by the references that its history records. */
export const createAtomicChecker = (settings: AtomicSettings): Checker => {
  const forbidden = Object.values(visitRules).filter(({ name }) => !settings.allow.includes(name as VisitRule))
  return withRules([...forbidden, ...settings.steps.map(toStepRule)], (history) => {
    const stored = new Map(
      findObservations(history, 'reference').map((one) => [JSON.stringify(one.request), one.result]),
    )
    const judging = judgeVisit(history, settings)
    let next = judging.next()
    while (!next.done) next = judging.next((stored.get(JSON.stringify(next.value)) as ReferenceResult) ?? NOT_RUN)
    return next.value
  })
}
