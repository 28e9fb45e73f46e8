/**
 * Tells how a violation came about, in a few rows: the calls of the proof, the faults that took effect, what differs
 * because of them, and the wrong result. The console, the page and the Markdown page show the same rows.
 */
import type { History, Operation } from '../../../checkers/core/history/history.ts'
import { findPhaseStart } from '../../../checkers/run/phases.ts'
import type { FoundAnomaly } from '../../contracts/run.ts'
import type { ReportInput } from '../findings.ts'
import { findMarkedOperation } from '../graph.ts'
import type { NodeLog, Span } from '../log-excerpt.ts'
import { isClient } from '../message-lines.ts'
import type { MessageLogChunk } from '../message-pieces.ts'
import { actionView, buildProof, type OperationView, operationAt, operationView, type Proof } from '../proof.ts'
import type { FaultView } from '../run-events.ts'
import { formatList, pluralize } from '../text.ts'
import { selectCrashLines } from './crash-lines.ts'
import { findHitRequest, findRepetition, markLostWrites, weighEffects } from './effects.ts'
import { toCallRow, toFailureRows, toFaultRow, toIdleRows, toLeaderRow } from './frame.ts'
import { compareRuns } from './passing.ts'
import { type FocusCall, findRoutine, rankSteps } from './relevance.ts'
import { type Entry, toPlainJson, toRows } from './rows.ts'
import { isRequest, linkSteps, readSteps, type Step, toPrintedStep } from './steps.ts'
import type { Story } from './story-text.ts'
import { listTerms, listValues, shortenAroundTerms } from './terms.ts'

/** What the nodes of a run have left in its folder. */
export interface Evidence {
  /** Excerpts of the node logs. */
  readonly logs?: readonly NodeLog[]
  readonly messages?: readonly MessageLogChunk[]
  /** The messages of the nearest run without a violation. */
  readonly passing?: readonly MessageLogChunk[]
}

/** With a few rows of two lines, this many fill a screen. */
const ROWS_MAX = 15
/** However many calls and faults there are, the steps get this many rows. */
const STEP_ROWS_MIN = 3
const CALLS_MAX = 6
/** A longer proof mostly has many examples of one harm. */
const EXAMPLE_CALLS = 3
const FAULTS_MAX = 4
const LEADERS_MAX = 2
/** The logs round their times by up to this much, ns. */
const ROUNDING_NS = 1e5
/** The messages this long before and after a story show which ones are routine, ns. */
const USUAL_NS = 3e9
/** How far back the story of a crash begins, ns. */
const CRASH_NS = 2e9

type Analysis = ReturnType<typeof analyze>

/** Each report of a run tells its story. Reading a long log for it takes seconds. */
const analyses = new WeakMap<FoundAnomaly, { readonly inputs: readonly unknown[]; readonly analysis: Analysis }>()

/**
 * Returns the story of the verdict's first anomaly, or undefined if it would only repeat the proof.
 * @param width about how many characters a message, a disk call or a log line may have
 * @param mayRepeatProof whether a wrong row is reason enough to tell the story
 */
export const buildStory = (
  input: ReportInput,
  history: History,
  evidence: Evidence,
  width: number,
  mayRepeatProof = false,
): Story | undefined => {
  const [anomaly] = input.verdict.anomalies
  if (anomaly === undefined || !history.timed) return undefined
  const inputs = [input.run, input.verdict, history, evidence.logs, evidence.messages, evidence.passing]
  if (!analyses.get(anomaly)?.inputs.every((known, nth) => known === inputs[nth]))
    analyses.set(anomaly, { inputs, analysis: analyze(anomaly, input, history, evidence) })
  const { entries, omitted, cut, terms, isWorthTelling } = analyses.get(anomaly)!.analysis
  const shorten = (text: string, max = width): string => shortenAroundTerms(toPlainJson(text), terms, max)
  const rows = toRows(entries, shorten)
  const isTold = isWorthTelling || (mayRepeatProof && rows.some(({ kind }) => kind === 'wrong'))
  return isTold ? { rows, omitted, cut, terms } : undefined
}

/** Finds the calls and the faults of a story. A run with few planned calls is told as a whole. */
const findFrame = (anomaly: FoundAnomaly, { run, verdict, events }: ReportInput, history: History) => {
  const stuck = verdict.witness?.valid === false ? verdict.witness.partial.stuck : undefined
  const limit = new Set(anomaly.ops).size > CALLS_MAX ? EXAMPLE_CALLS : CALLS_MAX
  const proof = buildProof(history, anomaly, events, { limit, width: 60, stuck })
  const planned = run?.schedule.calls?.length ?? Infinity
  const mainNs = findPhaseStart(history, 'main') ?? 0
  const view = run?.claim.model === 'invariants' ? actionView : operationView
  const isWholeRun = planned < CALLS_MAX
  const others = (isWholeRun ? [...history.operations()] : [])
    // A warm start makes calls of its own.
    .filter(({ invoke }) => invoke.time >= mainNs)
    .slice(0, planned)
    .filter(({ invoke }) => !proof.operations.some(({ index }) => index === invoke.index))
    .slice(proof.operations.length - CALLS_MAX || Infinity)
    .map((operation) => view(history, operation, 60))
  const calls = [...proof.operations, ...others]
  const endNs = proof.span[1] + ROUNDING_NS
  // A minimized run needs all its faults, also those before the proof.
  const possible = run?.schedule.calls ? events.faults : [...proof.active, proof.lastBefore]
  const effective = possible.filter((one): one is FaultView => one?.hasEffect === true && one.actedNs <= endNs)
  const faults = pickNearest(effective, ({ actedNs }) => actedNs, proof, FAULTS_MAX)
  const lacking = [
    [proof.total - calls.filter(({ index }) => anomaly.ops.includes(index)).length, 'more operation'],
    [effective.length - faults.length, 'more fault'],
    [proof.leaderChanges.length - LEADERS_MAX, 'more leader change'],
  ] as const
  const cut = formatList(lacking.flatMap(([count, noun]) => (count > 0 ? pluralize(count, noun) : [])))
  return { proof, calls, faults, cut, isWholeRun, span: findSpan(proof, calls, faults) }
}

/** Picks the events that are nearest to the operations of a proof. A final read may come long after the harm. */
const pickNearest = <T>(events: readonly T[], findTime: (event: T) => number, proof: Proof, max: number) => {
  const { operations, span } = proof
  const times = operations.length > 1 ? operations.slice(0, -1).map(({ fromNs }) => fromNs) : [span[1]]
  const measure = (event: T): number => Math.min(...times.map((time) => Math.abs(time - findTime(event))))
  return events.toSorted((a, b) => measure(a) - measure(b)).slice(0, max)
}

const findSpan = ({ span, total }: Proof, calls: readonly OperationView[], faults: readonly FaultView[]): Span => {
  const starts = [...calls, ...faults.filter(({ isAtOnePlace }) => isAtOnePlace)].map(({ fromNs }) => fromNs)
  return [Math.min(total === 0 ? span[1] - CRASH_NS : Infinity, ...starts), span[1] + ROUNDING_NS]
}

/** Chooses the rows of a story. */
const analyze = (anomaly: FoundAnomaly, input: ReportInput, history: History, evidence: Evidence) => {
  const { logs = [], messages = [] } = evidence
  const { proof, calls, faults, cut, isWholeRun, span } = findFrame(anomaly, input, history)
  const operations = calls.map(({ index }) => operationAt(history, index)!)
  const weights = listTerms(operations.slice(0, proof.operations.length), anomaly)
  const terms = [...weights].flatMap(([term, weight]) => (weight === 1 ? term : []))
  const prints = logs.flatMap(({ lines }) => lines.filter(({ at }) => at !== undefined)).map(toPrintedStep)
  const all = [...readSteps(messages, [span[0] - USUAL_NS, span[1] + USUAL_NS], terms), ...prints]
  const steps = all.filter(({ at }) => span[0] <= at && at <= span[1]).toSorted((a, b) => a.at - b.at)
  linkSteps(steps)
  for (const fault of faults) markLostWrites(fault, all)
  const hits = faults.flatMap((fault) => findHitRequest(fault, steps) ?? [])
  const isRoutine = findRoutine(all, span[0])
  const comparison = compareRuns({ steps, faults, span, isRoutine }, evidence)
  const frame = [
    ...calls.map((call) => ({ row: toCallRow(call, call.index === findMarkedOperation(proof)) })),
    ...faults.map((fault) => ({
      row: toFaultRow(fault, findHitRequest(fault, steps)),
      ...(fault === comparison?.fault && { comparison }),
    })),
    ...pickNearest(proof.leaderChanges, ({ timeNs }) => timeNs, proof, LEADERS_MAX).map((change) => ({
      row: toLeaderRow(change),
    })),
    ...[...toIdleRows(history), ...toFailureRows(anomaly)].map((row) => ({ row })),
  ].filter(({ row }) => row.at <= span[1])
  const focus = {
    terms: weights,
    calls: operations.map((one, nth) => toFocusCall(one, nth < proof.operations.length)),
    moments: [...frame.map(({ row }) => row.at), ...faults.map(({ toNs }) => toNs)],
    node: proof.total === 0 ? anomaly.node : undefined,
    involved: new Set([...calls.map(({ node }) => node), ...faults.flatMap(({ nodes }) => nodes)]),
    isAboutDisks: faults.some(({ tearsData, isAtOnePlace, link }) => tearsData || (isAtOnePlace && !link)),
    isRoutine,
    isCompared: comparison !== undefined,
    effects: weighEffects(steps, faults, comparison?.extra ?? [], isRoutine, anomaly.summary),
  }
  const crashLines = proof.total === 0 ? selectCrashLines(anomaly, logs).map(toPrintedStep) : []
  const source = findWrongSource(
    calls.find(({ index }) => index === proof.wrong),
    comparison?.extra ?? [],
  )
  // Among many calls, the next such request may belong to any of them.
  const repetitions = hits.flatMap(
    (hit) => findRepetition(hit, isRoutine(hit) ? (comparison?.extra ?? []) : steps) ?? [],
  )
  const needed = [...hits, ...repetitions, ...source, ...crashLines]
  // The rows of the calls stand for the messages of the clients. And the final reads only show the harm.
  const finalNs = (proof.total > 0 && findPhaseStart(history, 'final')) || Infinity
  const isTold = ({ from, to = '', at, text }: Step): boolean =>
    ![from, to].some(isClient) && at < finalNs && !crashLines.some((line) => line.text === text)
  const chosen = chooseSteps(needed, rankSteps(steps, focus, all).filter(isTold), frame, steps)
  const parting = comparison?.fault ? undefined : comparison?.extra.find((step) => chosen.includes(step))
  return {
    entries: [...frame, ...chosen.map((step) => ({ step, ...(step === parting && { comparison: comparison! }) }))],
    omitted: steps.filter((step) => isTold(step) && !chosen.includes(step)).length,
    cut,
    terms,
    isWorthTelling: chosen.length > 0 || (isWholeRun && frame.length > 0),
  }
}

/** Finds where a wrong result comes from: an answer that its server has got meanwhile, unlike in the passing run. */
const findWrongSource = (wrong: OperationView | undefined, extra: readonly Step[]): readonly Step[] => {
  if (wrong === undefined) return []
  const isDuring = ({ partner, at }: Step) => partner && wrong.fromNs <= partner.sentAt && at <= (wrong.toNs ?? 0)
  return extra.filter((step) => step.to === wrong.node && !isRequest(step) && isDuring(step)).slice(-1)
}

/**
 * Adds one ranked step after the other, each with its request or answer, for as long as the rows fit.
 * @param logged all steps in the order of the log, which the result keeps: a sync and a rename can have the same time
 */
const chooseSteps = (
  needed: readonly Step[],
  ranked: readonly Step[],
  frame: readonly Entry[],
  logged: readonly Step[],
): readonly Step[] => {
  const positions = new Map(logged.map((step, nth) => [step, nth]))
  const findPosition = (step: Step): number => positions.get(step) ?? logged.length
  const withPartners = (steps: readonly Step[]) =>
    [...new Set(steps.flatMap((one) => [one, one.partner ?? one]))].sort((a, b) => findPosition(a) - findPosition(b))
  const room = Math.max(ROWS_MAX, frame.length + STEP_ROWS_MIN)
  let chosen = withPartners(needed)
  for (const step of ranked.slice(0, 2 * room)) {
    const more = withPartners([...chosen, step])
    if (toRows([...frame, ...more.map((one) => ({ step: one }))], () => '').length <= room) chosen = more
  }
  return chosen
}

/** A call without an input is mostly a read. It shows the harm, and seldom causes it. */
const toFocusCall = ({ invoke, completion }: Operation, isOfProof: boolean): FocusCall => {
  const { time, f, key, value } = invoke
  return {
    span: [time, completion?.time ?? Infinity],
    words: listValues([f, key, JSON.stringify(value ?? '')]),
    weight: (isOfProof ? 1 : 0.55) * ((key ?? value) == null ? 0.6 : 1),
  }
}
