/** The blocks of lines that the short and the long console report share. */
import chalk from 'chalk'
import type { History } from '../../../checkers/core/history/history.ts'
import type { ReportInput } from '../findings.ts'
import { summarizeLevels } from '../first-screen.ts'
import { findMarkedOperation } from '../graph.ts'
import { headline, type Tone } from '../headline.ts'
import { buildProof, formatOperationCells, operationHeaders, type Proof } from '../proof.ts'
import { describeProofContext } from '../proof-context.ts'
import { listLoggedLines, listSentStatements } from '../statements.ts'
import { describeActor, describeRow, describeStory, type Story, type StoryRow } from '../story/story-text.ts'
import { shortenAroundTerms } from '../story/terms.ts'
import { textTable } from '../terminal.ts'
import { countLeadingSpaces, formatCount, formatSeconds, keepFirstLines, pluralize, printableLine } from '../text.ts'
import { findOutputWidth, wrap, wrapAroundCommands, wrapHard } from '../wrap.ts'

export const WIDTH = findOutputWidth()
const LABEL_WIDTH = 11
/** The columns to the right of a label. */
export const VALUE_COLUMNS = WIDTH - LABEL_WIDTH
const PROOF_ROWS = 8
const VALUE_WIDTH = 34
const REASONING_MAX = 40
const FAULTS_MAX = 4

const tones: Readonly<Record<Tone, (text: string) => string>> = {
  good: chalk.bold.green,
  bad: chalk.bold.red,
  unsure: chalk.bold.yellow,
  broken: chalk.bold.magenta,
}

export const titleLines = (findings: ReportInput): readonly string[] => {
  const { word, tone, sentence } = headline(findings)
  const indent = word.length + 2
  return wrap(sentence, WIDTH - indent).map((text, at) =>
    at === 0 ? `${tones[tone](word)}  ${chalk.bold(text)}` : ' '.repeat(indent) + chalk.bold(text),
  )
}

export const label = (text: string): string => chalk.dim(text.padEnd(LABEL_WIDTH))

/** Wraps the texts in a column to the right of one label. */
export const labelled = (name: string, texts: readonly string[]): readonly string[] =>
  texts
    .flatMap((text) => wrapAroundCommands(text, WIDTH - LABEL_WIDTH))
    .map((part, at) => label(at === 0 ? name : '') + part)

export const proofLines = (found: Proof): readonly string[] => {
  const { anomaly, operations, total, digits, hasRealTime } = found
  const some = total > operations.length ? `${operations.length} of the ${formatCount(total)}` : 'the'
  const by = `${printableLine(anomaly.type, 60)}, found by ${printableLine(anomaly.checker, 60)}`
  // The table shows the index if no time identifies an operation, or if the steps of a cycle may refer to it.
  const hasNumbers = !hasRealTime || !operations[0]?.isTimed || anomaly.edges !== undefined
  const row = (number: string, cells: readonly string[]): readonly string[] => [
    ...(hasNumbers ? [number] : []),
    ...(hasRealTime ? cells : cells.slice(1, -1)),
  ]
  const wrong = findMarkedOperation(found)
  const rows = operations.map((one) => [
    ...row(String(one.index), formatOperationCells(one, digits)),
    one.index === wrong ? '← wrong' : '',
  ])
  return [
    ...wrap(`${some} operations that prove it (${by})`, WIDTH),
    ...textTable([...row('operation', operationHeaders), ''], rows, { width: WIDTH }),
    ...reasoningLines(anomaly.reasoning ?? []),
  ]
}

export const statementLines = (history: History, { operations, anomaly }: Proof): readonly string[] =>
  [...listSentStatements(history, operations), ...listLoggedLines(anomaly)].flatMap(({ heading, texts }) => [
    heading,
    ...texts.flatMap((text) => indented(text, 2)),
  ])

const reasoningLines = (reasoning: readonly string[]): readonly string[] => {
  const more = reasoning.length - REASONING_MAX
  return [
    ...(reasoning.length === 0 ? [] : ['', 'the proof, step by step']),
    ...reasoning
      .slice(0, REASONING_MAX)
      .flatMap((step) => indented(printableLine(step.trimStart(), 1000), 2 + countLeadingSpaces(step))),
    ...(more > 0 ? [`  and ${pluralize(more, 'more line')} in the report and in --json`] : []),
  ]
}

export const contextLines = (found: Proof, isRecorded: boolean): readonly string[] => {
  const { heading, faults, quiet, leaderChanges } = describeProofContext(found, isRecorded)
  const more = faults.length - FAULTS_MAX
  return [
    ...(faults.length === 0 ? [] : [heading]),
    ...faults
      .slice(0, FAULTS_MAX)
      .flatMap(({ says, evidence }) => [...indented(says, 2), ...indented(evidence, 4).map((text) => chalk.dim(text))]),
    ...(more > 0 ? [`  and ${pluralize(more, 'more fault')}`] : []),
    ...(quiet === undefined ? [] : wrap(quiet, WIDTH)),
    ...keepFirstLines(leaderChanges, FAULTS_MAX, 'leader change').flatMap((change) => wrap(change, WIDTH)),
  ]
}

export const indented = (text: string, indent: number): readonly string[] =>
  wrapHard(text, WIDTH - indent).map((part) => ' '.repeat(indent) + part)

/** The proof of the first anomaly, in the size of a table on the console. */
export const buildConsoleProof = ({ verdict, events }: ReportInput, history: History): Proof | undefined => {
  const [anomaly] = verdict.anomalies
  const stuck = verdict.witness?.valid === false ? verdict.witness.partial.stuck : undefined
  return anomaly && buildProof(history, anomaly, events, { limit: PROOF_ROWS, width: VALUE_WIDTH, stuck })
}

/** Says which consistency levels a history with a violation keeps and breaks, if a checker has found that out. */
export const describeLevels = (findings: ReportInput): string | undefined => {
  const { kept, broken, open } = findings.verdict.valid === false ? summarizeLevels(findings) : {}
  return kept && broken && `keeps ${kept}; breaks ${broken}${open === undefined ? '' : `; ${open}`}`
}

/** Shortens the text and the answer of a row until it has at most `max` lines. The answer gets a third of them. */
const fitRow = (row: StoryRow, terms: readonly string[], columns: number, max: number): readonly string[] => {
  let lines = wrapHard(describeRow(row), columns)
  for (let room = max * columns - describeActor(row).length; lines.length > max && room > 20; room -= 4) {
    const answerRoom = Math.max(Math.floor(room / 3), room - row.text.length)
    const answer = row.answer && shortenAroundTerms(row.answer, terms, answerRoom)
    const text = shortenAroundTerms(row.text, terms, room - (answer?.length ?? 0))
    lines = wrapHard(describeRow({ ...row, text, ...(answer && { answer }) }), columns)
  }
  return lines.slice(0, max)
}

/** The rows of the history and those that a fault has hit are the first to get a second line. */
const findUrgency = ({ kind, from, harm }: StoryRow): number =>
  kind === 'fault' ? 3 : from === '' ? 2 : Number(harm !== undefined || kind === 'print')

/** @param room the most lines. Each row gets one, and the heading and the parting need two more */
export const storyLines = (story: Story, room = Infinity): readonly string[] => {
  const { rows, terms } = story
  const timeWidth = formatSeconds(rows.at(-1)?.at ?? 0).length
  const columns = WIDTH - timeWidth - 6
  const sizes = new Map(rows.map((row) => [row, 1]))
  const parting = rows.find((row) => row.parting !== undefined)?.parting
  let left = room - rows.length - 1
  const partingLines = parting ? wrapHard(`↑ the runs part here: ${parting}`, columns).slice(0, Math.min(2, left)) : []
  left -= partingLines.length
  for (const row of rows.toSorted((a, b) => findUrgency(b) - findUrgency(a)))
    if (describeRow(row).length > columns && left-- > 0) sizes.set(row, Number.isFinite(room) ? 2 : 5)
  const lines = rows.flatMap((row) => {
    const time = `  ${formatSeconds(row.at).padStart(timeWidth)} s  `
    const tone = row.harm || row.kind === 'wrong' ? chalk.red : row.from ? String : chalk.bold
    return [
      ...fitRow(row, terms, columns, sizes.get(row)!).map((text) => tone(text)),
      ...(row.parting ? partingLines : []),
    ].map((part, at) => (at === 0 ? chalk.dim(time) : ' '.repeat(time.length)) + part)
  })
  return [describeStory(story), ...lines]
}
