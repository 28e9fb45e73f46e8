/**
 * One page about a violation, ready to paste into a bug report. What the tested system has said appears only inside
 * code blocks.
 */
import { stripVTControlCharacters } from 'node:util'
import type { RunRecord } from '../../contracts/run.ts'
import { describeExcuses } from '../excuses.ts'
import { buildReportInput, describeSystem } from '../findings.ts'
import { findMarkedOperation } from '../graph.ts'
import { formatPromise, headline } from '../headline.ts'
import { buildProof, formatOperationCells, operationHeaders, type Proof } from '../proof.ts'
import { describeProofContext } from '../proof-context.ts'
import { listBrokenRules } from '../rules.ts'
import { withServers } from '../servers.ts'
import { listLoggedLines, listSentStatements } from '../statements.ts'
import { buildStory } from '../story/story.ts'
import { describeRow, describeStory } from '../story/story-text.ts'
import { joinBlocks, textTable } from '../terminal.ts'
import { formatSeconds, keepFirstLines, pluralize, printableLine } from '../text.ts'
import type { ConsoleReport } from './console.ts'

const WIDTH = 160

/** Keeps a text from becoming a link, an image, HTML or a mention of a user. */
const escapeText = (text: string): string =>
  text.replaceAll(/[\\`*_[\]<>|~&]/g, '\\$&').replaceAll(/[@#](?=\w)|:(?=\/\/)|www(?=\.)/gi, '$&&#8203;')

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** The fence is longer than any row of backticks in the lines, so that none of them can end the block. */
const toSection = (title: string, lines: readonly string[]) => {
  if (lines.length === 0) return []
  const ticks = lines.flatMap((line) => line.match(/`+/g) ?? []).map(({ length }) => length)
  const fence = '`'.repeat(Math.max(2, ...ticks) + 1)
  return [`### ${capitalize(title)}`, '', `${fence}text`, ...lines, fence]
}

const listProofLines = (proof: Proof): readonly string[] => {
  if (proof.total === 0) return []
  const rows = proof.operations.map((one) => [
    ...formatOperationCells(one, proof.digits),
    one.index === findMarkedOperation(proof) ? '← wrong' : '',
  ])
  const table = textTable([...operationHeaders, ''], rows, { width: WIDTH })
  const reasoning = keepFirstLines(proof.anomaly.reasoning ?? [], 40, 'step').map((step) => printableLine(step))
  const left = proof.total - rows.length
  const more = left > 0 ? [`and ${pluralize(left, 'more operation')}`] : []
  return [...table.map(stripVTControlCharacters), ...more, ...reasoning]
}

/** Renders the first anomaly of a run. The verdict must have one. */
export const markdownReport = (given: ConsoleReport & { readonly run: RunRecord }): string => {
  const report = withServers(given)
  const { run, verdict, history } = report
  const anomaly = verdict.anomalies[0]!
  const findings = buildReportInput(run, verdict, history)
  const stuck = verdict.witness?.valid === false ? verdict.witness.partial.stuck : undefined
  const proof = buildProof(history, anomaly, findings.events, { limit: 20, width: 80, stuck })
  const story = buildStory(findings, history, report, 240)
  const { heading, faults } = describeProofContext(proof, true)
  const facts = {
    Found: `${printableLine(anomaly.type, 60)}: ${printableLine(anomaly.summary, 1000)}`,
    'Broken rule': listBrokenRules(verdict)[0],
    Promised: formatPromise(findings),
    Tested: `${describeSystem(run)}, ${pluralize(run.nodes, 'node')}, workload ${printableLine(run.workload, 60)}`,
    Excused: describeExcuses(verdict.excuses).join('; '),
    Run: `backend ${run.backend}, seed ${run.seed}`,
  }
  const page = joinBlocks([
    [`## ${escapeText(headline(findings).sentence)}`],
    Object.entries(facts).flatMap(([name, text]) => (text ? `- **${name}:** ${escapeText(text)}` : [])),
    toSection('the operations that prove it', [
      ...listProofLines(proof),
      ...listSentStatements(history, proof.operations).flatMap((one) => [one.heading, ...one.texts]),
    ]),
    ...listLoggedLines(anomaly).map((one) => toSection(one.heading, one.texts)),
    story === undefined
      ? []
      : toSection(
          describeStory(story),
          story.rows.flatMap((row) => [
            `${formatSeconds(row.at)} s  ${describeRow(row)}`,
            ...(row.parting === undefined ? [] : [`   ↑ the runs part here: ${row.parting}`]),
          ]),
        ),
    toSection(
      heading,
      keepFirstLines(
        faults.map(({ says, evidence }) => `${says}\n  ${evidence}`),
        10,
        'fault',
      ).flatMap((text) => text.split('\n')),
    ),
    toSection('repeat it', [printableLine(run.command, 10_000)]),
  ])
  return `${page}\n`
}
