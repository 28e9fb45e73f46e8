/**
 * Prepares the proofs for the page. Each has a table and a drawing of its operations, a graph of its cycle, the
 * sessions involved, and the faults around it. Also prepares the longest linearizable prefix and the consistency
 * levels.
 */
import type { History } from '../../checkers/core/history/history.ts'
import type { FoundAnomaly, VerdictRecord } from '../contracts/run.ts'
import { Cuts } from './cuts.ts'
import { type Drawing, layOutProof } from './drawing.ts'
import { buildCycleGraph, findMarkedOperation, type Graph } from './graph.ts'
import { buildPrefixView } from './partial-view.ts'
import { buildProof } from './proof.ts'
import { describeProofContext } from './proof-context.ts'
import type { RunEvents } from './run-events.ts'
import { buildSessionViews } from './session-view.ts'
import { listLoggedLines, listSentStatements } from './statements.ts'
import { countLeadingSpaces, formatCount, keepFirstLines, printableLine } from './text.ts'

export type PageProof = ReturnType<typeof pageProof>

const PROOFS_MAX = 12
const LINES_MAX = 50
const ELEMENTS_MAX = 1000

/** Prepares the verdict's proofs for the page. O(proofs × events). */
export const pageProofs = (
  history: History,
  { anomalies, witness, placement }: VerdictRecord,
  events: RunEvents,
  replayCommand?: string,
  cuts = new Cuts(),
) => {
  const partial = witness?.valid === false ? witness.partial : undefined
  const view = (anomaly: FoundAnomaly) =>
    pageProof(history, anomaly, events, { stuck: partial?.stuck, replayCommand }, cuts)
  const shown = cuts.keep(anomalies, PROOFS_MAX, 'anomalies', 'proof')
  const shownOperations = new Set(shown.map(({ ops }) => ops.join()))
  const others = placement?.anomalies.filter(({ ops }) => !shownOperations.has(ops.join())) ?? []
  return {
    proofs: omitRepeatedContext(shown.map(view)),
    partial: partial && buildPrefixView(history, partial),
    /** For a register history: the levels that it satisfies and violates, with proofs for the weakest violated ones. */
    placement: placement && {
      strongest: printableLine(placement.strongest),
      weakestBroken: printableLine(placement.weakestBroken),
      undecided: printableLine(placement.undecided ?? ''),
      proofs: cuts
        .keep(others, PROOFS_MAX, 'proofs of consistency levels', 'proof')
        .map((anomaly) => view({ ...anomaly, checker: 'spectrum' })),
    },
  }
}

/**
 * Lists each fault and leader change only below the first proof that it concerns. The drawings still show all of them.
 */
const omitRepeatedContext = (proofs: readonly PageProof[]): readonly PageProof[] =>
  proofs.map((one, at) => {
    const earlier = new Set(proofs.slice(0, at).flatMap(({ context }) => context.texts))
    const texts = one.context.texts.filter((text) => !earlier.has(text))
    if (texts.length === one.context.texts.length) return one
    return {
      ...one,
      context: { heading: texts.length === 0 ? '' : 'further faults and leader changes', texts },
    }
  })

/**
 * Prepares one proof for the page.
 * @param stuck the `index` of the operation that cannot be linearized, if known
 */
const pageProof = (
  history: History,
  anomaly: FoundAnomaly,
  events: RunEvents,
  { stuck, replayCommand }: { readonly stuck: number | undefined; readonly replayCommand: string | undefined },
  cuts: Cuts,
) => {
  const found = buildProof(history, anomaly, events, { limit: 40, width: 120, stuck })
  const { operations, digits, total } = found
  const cycle = buildCycleGraph(found)
  const drawn = layOutProof(found, findMarkedOperation(found))
  const { edges = [], elements = [], reasoning = [] } = anomaly
  const { heading, faults, quiet, leaderChanges } = describeProofContext(found, events.isRecorded)
  return {
    title: printableLine(anomaly.type, 60),
    /** The checker that found the anomaly. */
    checker: printableLine(anomaly.checker, 60),
    summary: printableLine(anomaly.summary, 2000),
    /** A note on how many operations are shown; empty if all are. */
    more: total > operations.length ? `${operations.length} of ${formatCount(total)} operations are shown` : '',
    operations,
    digits,
    span: found.span,
    graph: cycle,
    /** For a run on virtual time: per operation, the command that replays the run up to its invocation. */
    stopCommands: replayCommand ? operations.map(({ index }) => `${replayCommand} --stop-at event:${index}`) : [],
    // If there is a graph of the cycle, omit the edges from the drawing, because the graph shows them better.
    drawing: drawn && cycle ? { ...drawn, bars: nameTransactions(drawn, cycle), edges: [] } : drawn,
    /** The reason for each edge, if there is no graph to show them. */
    order:
      cycle === undefined
        ? keepFirstLines(
            edges.map(({ why, relation }) => `${printableLine(why, 1000)} (${printableLine(relation, 24)})`),
            LINES_MAX,
            'step',
          )
        : [],
    reasoning: keepFirstLines(reasoning, ELEMENTS_MAX, 'step').map((step) => ({
      text: printableLine(step.trimStart(), 1000),
      indent: countLeadingSpaces(step),
    })),
    statements: [...listSentStatements(history, operations), ...listLoggedLines(anomaly)],
    sessions: buildSessionViews(history, found, cuts),
    elements: elements.slice(0, ELEMENTS_MAX).map((element) => printableLine(String(element), 60)),
    /** The faults and leader changes during the proof, or a note that no fault was active. */
    context: {
      heading: quiet ?? (faults.length > 0 ? heading : ''),
      texts: [
        ...keepFirstLines(
          faults.map(({ says, evidence }) => `${says}: ${evidence}`),
          LINES_MAX,
          'fault',
        ),
        ...keepFirstLines(leaderChanges, LINES_MAX, 'leader change'),
      ],
    },
  }
}

/** Labels the bars of a cycle's transactions `T1`, `T2` …, as the summary and the graph do. */
const nameTransactions = ({ bars }: Drawing, { nodes, cycle }: Graph): Drawing['bars'] =>
  bars.map((bar) => {
    const node = nodes.slice(0, cycle.length).find(({ index }) => index === bar.index)
    return node === undefined ? bar : { ...bar, label: bar.label.replace(/^txn /, `${node.name}: `) }
  })
