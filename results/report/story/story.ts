/**
 * Tells how a violation came about, in the order of time: the calls that matter, the faults, and the messages, disk
 * calls and log lines that concern the wrong element. The console, the page and the Markdown page all show this.
 */
import type { History, Operation } from '../../../checkers/core/history/history.ts'
import { visitRules } from '../../../checkers/rules/visits.ts'
import { findPhaseStart } from '../../../checkers/run/phases.ts'
import type { ReportInput } from '../findings.ts'
import { findMarkedOperation } from '../graph.ts'
import type { NodeLog, Span } from '../log-excerpt.ts'
import { isClient } from '../message-lines.ts'
import type { MessageLogChunk } from '../message-pieces.ts'
import { actionView, buildProof, type OperationView, operationAt, operationView, type Proof } from '../proof.ts'
import type { FaultView } from '../run-events.ts'
import { formatDuration, printableLine } from '../text.ts'
import { selectCrashLines } from './crash-lines.ts'
import { findFirstDivergence, type RunDivergence } from './parting.ts'
import { type FocusCall, rateSteps } from './relevance.ts'
import { fitsReadLimit, isHitByFault, linkSteps, readSteps, type Step, toPrintedStep, toStepPattern } from './steps.ts'
import { listTerms, listValues, shortenAroundTerms } from './terms.ts'

/** What the nodes of a run have left in its folder. */
export interface Evidence {
  /** Excerpts of the node logs. */
  readonly logs?: readonly NodeLog[]
  readonly messages?: readonly MessageLogChunk[]
  /** The messages of the nearest run without a violation. */
  readonly passing?: readonly MessageLogChunk[]
}

/** Texts are printable lines. */
export interface StoryRow {
  /** ns since the run began. */
  readonly at: number
  /** `wrong` is the end of the operation that contradicts the others. */
  readonly kind: 'call' | 'wrong' | 'fault' | 'message' | 'event' | 'print'
  /** The node that sends, prints or writes. Empty for a call and for a fault. */
  readonly from: string
  readonly to?: string
  readonly text: string
  /** The answer to a request, if nothing happens in between. */
  readonly answer?: string
  /** The number of the TCP connection, as in `#7`. */
  readonly connection?: string
  /** What a fault has done to the message, as in `lost: partition` and `1.80 s late`. */
  readonly harm?: string
  /** Is set in the first row that the passing run lacks, and says what that run has. */
  readonly parting?: string
}

export interface Story {
  readonly rows: readonly StoryRow[]
  /** Whether the rows have every call and fault of the run, apart from its final reads. */
  readonly isWholeRun: boolean
  /** The distinctive values of the proof, which the rows may mention. */
  readonly terms: readonly string[]
  /** A sentence about the nearest passing run, such as `the same run shows no violation without the fault kill`. */
  readonly comparison: string | undefined
}

/** A run with at most this many planned calls and faults is told as a whole. */
const WHOLE_RUN_MAX = 20
const PROOF_CALLS_MAX = 8
const FAULTS_MAX = 6
/** The logs round their times by up to this much, ns. */
const ROUNDING_NS = 1000
/** The messages this long before and after a story show which ones are routine, ns. */
const USUAL_NS = 3e9
/** How far back the story of a crash begins, ns. */
const CRASH_NS = 2e9
/** The most log lines in a story without messages. Further ones would be guesses. */
const PRINTS_MAX = 14

type Anomaly = ReportInput['verdict']['anomalies'][number]
type Analysis = ReturnType<typeof analyze>

/**
 * The console, the page and the Markdown page tell one story at three lengths. Reading a long log for it takes seconds.
 */
const analyses = new WeakMap<Anomaly, { readonly inputs: readonly unknown[]; readonly analysis: Analysis }>()

/**
 * Returns the story of the verdict's first anomaly, or undefined if it would only repeat the proof.
 * @param limit about how many messages, disk calls and log lines it may have
 * @param width about how many characters each of them may have
 */
export const buildStory = (
  input: ReportInput,
  history: History,
  evidence: Evidence,
  { limit, width }: { readonly limit: number; readonly width: number },
): Story | undefined => {
  const [anomaly] = input.verdict.anomalies
  if (anomaly === undefined || !history.timed) return undefined
  const inputs = [input.run, input.verdict, history, evidence.logs, evidence.messages]
  if (!analyses.get(anomaly)?.inputs.every((known, nth) => known === inputs[nth]))
    analyses.set(anomaly, { inputs, analysis: analyze(anomaly, input, history, evidence) })
  const { proof, isWholeRun, frame, span, terms, sent, choose } = analyses.get(anomaly)!.analysis
  const { logs = [], messages = [], passing = [] } = evidence
  const chosen = choose(sent.length === 0 ? Math.min(limit, PRINTS_MAX) : limit)
  const shown =
    proof.total > 0
      ? chosen
      : [
          ...chosen.filter(({ isPrinted, from }) => !isPrinted || from !== anomaly.node),
          ...selectCrashLines(anomaly, logs).map(toPrintedStep),
        ]
  if (shown.length === 0 && !isWholeRun) return undefined
  const compared = compare(shown, sent, [messages, passing].every(fitsReadLimit) ? passing : [], span)
  const shorten = (text: string): string => shortenAroundTerms(toPlainJson(text), terms, width)
  const told = frame.filter(({ at, kind }) => kind !== 'fault' || at <= span[1])
  const rows = toRows(shown, told, compared?.parting, shorten)
  return { rows, isWholeRun, terms, comparison: compared?.sentence }
}

/** Finds the calls and faults of a story, and rates the steps between them. */
const analyze = (
  anomaly: Anomaly,
  { run, verdict, events }: ReportInput,
  history: History,
  { logs = [], messages = [] }: Evidence,
) => {
  const stuck = verdict.witness?.valid === false ? verdict.witness.partial.stuck : undefined
  const proof = buildProof(history, anomaly, events, { limit: PROOF_CALLS_MAX, width: 60, stuck })
  const planned = run?.schedule.calls?.length ?? Infinity
  // The earlier steps of a visit only prepare, and its summary says what the final reads have seen.
  const isVisit = Object.hasOwn(visitRules, anomaly.type)
  const isWholeRun = !isVisit && planned + events.faults.length <= WHOLE_RUN_MAX
  const mainNs = findPhaseStart(history, 'main') ?? 0
  const view = run?.claim.model === 'invariants' ? actionView : operationView
  const others = (isWholeRun ? [...history.operations()] : [])
    // A warm start makes calls of its own.
    .filter(({ invoke }) => invoke.time >= mainNs)
    .slice(0, planned)
    .filter(({ invoke }) => !proof.operations.some(({ index }) => index === invoke.index))
    .map((operation) => view(history, operation, 60))
  const calls = [...proof.operations, ...others]
  const faults = isWholeRun ? events.faults : listFaults(proof)
  const frame = [
    ...calls.flatMap((call) => toCallRows(call, call.index === findMarkedOperation(proof))),
    ...faults.flatMap(toFaultRows),
    ...proof.leaderChanges.slice(0, FAULTS_MAX).map(({ timeNs, to }) => ({
      ...({ at: timeNs, kind: 'fault', from: '' } as const),
      text: `schism sees that ${to.join(' + ')} leads`,
    })),
  ]
  const span = findSpan(proof, isWholeRun ? frame : [])
  const operations = calls.map(({ index }) => operationAt(history, index)!)
  const weights = listTerms(operations.slice(0, proof.operations.length), anomaly)
  const terms = [...weights].flatMap(([term, weight]) => (weight === 1 ? term : []))
  const printed = logs.flatMap(({ lines }) => lines.filter(({ at }) => at !== undefined))
  const endNs = isVisit ? (proof.operations.at(-1)?.fromNs ?? span[1]) : span[1]
  const isInside = ({ at }: Step): boolean => span[0] <= at && at <= endNs
  const prints = printed.map(toPrintedStep)
  const around = readSteps(messages, [span[0] - USUAL_NS, span[1] + USUAL_NS], terms)
  const sent = around.filter(isInside)
  const steps = [...sent, ...prints.filter(isInside)].toSorted((a, b) => a.at - b.at)
  linkSteps(steps)
  const focus = {
    terms: weights,
    calls: operations.map((one, nth) => ({
      ...toFocusCall(one, nth < proof.operations.length),
      isWrong: one.invoke.index === proof.wrong,
    })),
    moments: [...frame.map(({ at }) => at), ...(anomaly.time === undefined ? [] : [anomaly.time])],
    node: proof.total === 0 ? anomaly.node : undefined,
  }
  const usual = [...prints, ...around].filter((step) => !isInside(step))
  const [rated, needed] = [rateSteps(steps, focus, usual), isVisit ? listHitAndRivals(sent) : []]
  const choose = (limit: number) => [...new Set([...rated(limit), ...needed])]
  return { proof, isWholeRun, frame, span, terms, sent, choose }
}

/** The message that a fault has hit first, and the next one of its shape: that of the rival call, or a retry. */
const listHitAndRivals = (sent: readonly Step[]): readonly Step[] => {
  const hit = sent.find(isHitByFault)
  if (hit === undefined) return []
  const request = hit.causes.find((cause) => cause === hit.partner) ?? hit
  const rival = sent.find((one) => one.sentAt > request.sentAt && toStepPattern(one) === toStepPattern(request))
  return [request, request.partner, rival, rival?.partner].filter((one) => one !== undefined)
}

/** A call without an input is mostly a read. It shows the harm, and seldom causes it. */
const toFocusCall = ({ invoke, completion }: Operation, isOfProof: boolean): Omit<FocusCall, 'isWrong'> => {
  const { time, f, key, value } = invoke
  return {
    span: [time, completion?.time ?? Infinity],
    words: listValues([f, key, JSON.stringify(value ?? '')]),
    weight: (isOfProof ? 1 : 0.55) * ((key ?? value) == null ? 0.6 : 1),
  }
}

const listFaults = ({ active, lastBefore }: Proof): readonly FaultView[] =>
  lastBefore === undefined ? active.slice(-FAULTS_MAX) : [lastBefore]

const findSpan = ({ span, total, operations }: Proof, whole: readonly StoryRow[]): Span => {
  const start = total === 0 ? span[1] - CRASH_NS : Math.min(...operations.map((one) => one.fromNs))
  return [Math.min(start, ...whole.map(({ at }) => at)), span[1] + ROUNDING_NS]
}

const toCallRows = (call: OperationView, isWrong: boolean): readonly StoryRow[] => {
  const { process, node, f, key, value, outcome, error, fromNs, toNs } = call
  const who = `process ${process}${node && ` at ${node}`}`
  // The name of an invariant is a sentence, and must not run into its value.
  const what = [f.includes(' ') ? `"${f}":` : f, key, value].filter((part) => part !== '').join(' ')
  const result = error === '' ? outcome : `${outcome}: ${error}`
  const end = toNs === undefined ? 'never ends' : `${result} after ${formatDuration((toNs - fromNs) / 1e6)}`
  const row = { at: fromNs, kind: 'call', from: '', text: `${who}: ${what}; ${end}` } as const
  return isWrong ? [{ ...row, kind: 'wrong', at: toNs ?? fromNs }] : [row]
}

const toFaultRows = ({ name, targets, planned, fromNs, toNs }: FaultView): readonly StoryRow[] => [
  {
    at: fromNs,
    kind: 'fault',
    from: '',
    text: `${name} on ${targets} begins${planned && ` (${planned})`}`,
  },
  { at: toNs, kind: 'fault', from: '', text: `${name} ends` },
]

/** A passing run may make its calls later, ns. */
const PASSING_SLACK_NS = 3e10

const compare = (
  shown: readonly Step[],
  sent: readonly Step[],
  passing: readonly MessageLogChunk[],
  [from, to]: Span,
) => {
  const [note] = readSteps(passing, [0, 0])
  if (note === undefined) return undefined
  const steps = readSteps(passing, [from, to + PASSING_SLACK_NS])
  linkSteps(steps)
  const sentence = printableLine(note.text.replace(/^note /, ''), 300)
  return { sentence, parting: findFirstDivergence(shown, sent, steps) }
}

const describeParting = ({ step, instead }: RunDivergence, shorten: (text: string) => string): string => {
  if (instead === undefined) return 'the passing run lacks this'
  if (instead.text === step.text && isHitByFault(step)) return 'in the passing run, this arrives at once'
  return `the passing run has: ${shorten(instead.text)}`
}

/** Drops what makes JSON long and hard to wrap: the quotes around its keys, and the numbers of Maelstrom's messages. */
const toPlainJson = (text: string): string =>
  text
    .replaceAll(/"(msg_id|in_reply_to)":\d+,?/g, '')
    .replaceAll(/([{,])"(\w+)":/g, (_, before, key) => `${before === '{' ? '{' : ', '}${key}: `)

const toName = (name: string): string => (isClient(name) ? 'clients' : printableLine(name, 40))

const toRow = (step: Step, shorten: (text: string) => string): StoryRow => {
  const { at, sentAt, from, to, text, fate, isLost, isPrinted } = step
  const row = { at, from: toName(from), text: shorten(text) }
  if (to === undefined) return { ...row, kind: isPrinted ? 'print' : 'event' }
  const [, reason = fate, connection] = /^(.*), (#\d+)( back)?$/.exec(fate) ?? []
  const harm = isLost ? `lost: ${printableLine(reason, 60)}` : `${formatDuration((at - sentAt) / 1e6)} late`
  return {
    ...row,
    kind: 'message',
    to: toName(to),
    ...(connection !== undefined && { connection }),
    ...(isHitByFault(step) && { harm }),
  }
}

/** Sorts the steps into the frame, and joins each request with an answer that follows it directly. */
const toRows = (
  steps: readonly Step[],
  frame: readonly StoryRow[],
  parting: RunDivergence | undefined,
  shorten: (text: string) => string,
): readonly StoryRow[] => {
  const all = [
    ...frame.map((row) => ({ row, step: undefined })),
    ...steps.map((step) => ({ row: toRow(step, shorten), step })),
  ].toSorted((a, b) => a.row.at - b.row.at)
  const rows: StoryRow[] = []
  for (const [nth, { row, step }] of all.entries()) {
    const isAnswer = step?.partner !== undefined && step.partner === all[nth - 1]?.step
    const joined = isAnswer && !row.harm ? { ...rows.pop()!, answer: row.text } : row
    const parts = parting !== undefined && step === parting.step
    rows.push(parts ? { ...joined, parting: describeParting(parting, shorten) } : joined)
  }
  return rows
}
