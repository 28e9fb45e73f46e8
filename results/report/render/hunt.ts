/**
 * Renders the page of a hunt as one HTML file. It has no script, and its Content-Security-Policy allows only its own
 * style. Every text is escaped, because it may come from the tested system.
 */

import { type HuntPage, type MapCell, type MapTable, type Mark, marks, REFRESH_MS } from '../../hunt-page.ts'
import { files } from '../../store.ts'
import { describeExcuses } from '../excuses.ts'
import { contentPolicy, htmlPage } from '../html-page.ts'
import { pageFiles } from '../page-files.ts'
import { ruleLabels } from '../rules.ts'
import { formatCount, pluralize, printableLine } from '../text.ts'

/** Adds to the style of a run's report, which defines the colours. */
const STYLE = `
main{max-width:1280px;padding-top:28px}h1{margin-bottom:10px;overflow-wrap:anywhere}a{color:var(--ok)}
h2{margin-bottom:8px}h3{margin-top:28px}section{margin-top:26px;padding-top:18px}
.hunt-levels li{display:flex;gap:14px;align-items:center}.hunt-levels meter{flex:none;width:140px}
.hunt-finding{border-left:3px solid var(--bad);padding-left:14px;margin:12px 0;overflow-wrap:anywhere}
.hunt-finding p{margin:2px 0}code,pre{font:12.5px/1.5 var(--mono)}pre{white-space:pre-wrap;overflow-wrap:anywhere}
.hunt-legend{display:flex;flex-wrap:wrap;gap:4px 22px;font-size:13.5px}
.hunt-map{width:auto}.hunt-map th,.hunt-map td{border:1px solid var(--line);padding:3px 7px;vertical-align:middle}
.hunt-map tr:last-child td{border-bottom:1px solid var(--line)}.hunt-map td{text-align:center;font-size:12.5px}
.hunt-map thead th{position:sticky;top:0;background:var(--page);vertical-align:bottom;text-align:center;white-space:normal}
.hunt-map.many thead span{display:inline-block;writing-mode:vertical-rl;rotate:180deg;max-height:130px;text-align:left;line-height:1.2}
.hunt-map tbody th{font:12.5px/1.4 var(--mono);color:var(--text);white-space:normal;min-width:240px;max-width:680px;overflow-wrap:anywhere}
.m-broken,.m-broken a{color:var(--bad);font-weight:700}.m-known{color:var(--broken)}.m-undecided{color:var(--unsure)}
.m-survived,.m-held{color:var(--good)}.m-untried,.m-not-tested{color:var(--quiet)}
td.m-broken,td.m-known,td.m-undecided,td.m-survived{background:color-mix(in srgb,currentColor 11%,transparent)}
.hunt-text td{white-space:normal}.hunt-text td:first-child{white-space:nowrap}
`

const MARKS: Readonly<Record<Mark, readonly [sign: string, text: string]>> = {
  broken: ['✗', 'broken'],
  known: ['!', 'broken by a known finding'],
  undecided: ['?', 'missed its place or had no verdict'],
  survived: ['✓', 'survived'],
  untried: ['○', 'not tried'],
}

const TONES: Readonly<Record<HuntPage['outcome'], string>> = {
  valid: 'good',
  violation: 'bad',
  unknown: 'unsure',
  interrupted: 'unsure',
  running: 'unsure',
  error: 'broken',
}

/** A table with more columns than this turns their names sideways. */
const MAX_WIDE_COLUMNS = 9

const escapeHtml = (text: string): string =>
  printableLine(text, 2000).replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)

const tag = (name: string, text: string): string => `<${name}>${escapeHtml(text)}</${name}>`

const linkReport = (text: string, run: string): string =>
  `<a href="../${encodeURIComponent(run)}/${files.report}">${escapeHtml(text)}</a>`

const renderSection = (title: string, parts: readonly string[]): readonly string[] =>
  parts.length === 0 ? [] : [`<section><h2>${title}</h2>`, ...parts, '</section>']

const renderHead = ({ outcome, system, updatedAt, headline, totals, remarks, levels }: HuntPage): readonly string[] => [
  `<header class="${TONES[outcome]}"><p class="eyebrow"><span class="badge">${outcome.toUpperCase()}</span>`,
  `<span class="quiet">hunt of ${escapeHtml(system)}, as of ${updatedAt.slice(0, 19).replace('T', ' ')} UTC</span></p>`,
  tag('h1', headline),
  ...[totals, ...remarks].map((text) => tag('p', text)),
  '<ul class="hunt-levels">',
  ...levels.map(
    ({ text, done, total }) => `<li><meter value="${done}" max="${total || 1}"></meter>${escapeHtml(text)}</li>`,
  ),
  '</ul></header>',
]

const renderFinding = ({ id, anomalies, faults, count, run, summary, replay }: HuntPage['findings'][0]): string =>
  [
    `<div class="hunt-finding"><p><b>${linkReport(`${id}: ${anomalies.join(', ')}`, run)}</b>`,
    escapeHtml(` with ${faults.join(', ') || 'no fault'}, found by ${pluralize(count, 'run')}`),
    `</p>${tag('p', printableLine(summary, 400))}<p class="quiet">${tag('code', replay)}</p></div>`,
  ].join('')

const renderCell = (cell: MapCell | null): string => {
  if (cell === null) return '<td></td>'
  const present = marks.flatMap((mark) => (cell.counts[mark] ? [[mark, cell.counts[mark]] as const] : []))
  const parts = present.map(([mark, count], nth) => {
    const links = mark === 'broken' ? cell.links.map(({ text, run }) => ` ${linkReport(text, run)}`) : []
    const text = `${MARKS[mark][0]}${count > 1 ? formatCount(count) : ''}${links.join('')}`
    return nth === 0 ? text : `<span class="m-${mark}">${text}</span>`
  })
  const title = present.map(([mark, count]) => `${count} ${MARKS[mark][1]}`).join(', ')
  return `<td class="m-${present[0]?.[0]}" title="${title}">${parts.join(' ')}</td>`
}

const renderTable = ({ title, caption, columns, rows }: MapTable): string =>
  [
    `${tag('h3', title)}<p class="quiet">${escapeHtml(caption)}</p>`,
    `<table class="hunt-map${columns.length > MAX_WIDE_COLUMNS ? ' many' : ''}">`,
    `<thead><tr><th></th>${columns.map((text) => `<th>${tag('span', text)}</th>`).join('')}</tr></thead><tbody>`,
    ...rows.map(({ label, cells }) => `<tr>${tag('th', label)}${cells.map(renderCell).join('')}</tr>`),
    '</tbody></table>',
  ].join('\n')

const renderLegend = (tables: readonly MapTable[]): string => {
  const hasKnown = tables.some(({ rows }) => rows.some(({ cells }) => cells.some((cell) => cell?.counts.known)))
  const items = marks.flatMap((mark) => {
    const [sign, text] = MARKS[mark]
    return mark === 'known' && !hasKnown ? [] : `<li><span class="m-${mark}">${sign}</span> ${text}</li>`
  })
  const note = '<li class="quiet">A number counts the cases of a cell. An empty cell has none.</li>'
  return `<ul class="hunt-legend">${items.join('')}${note}</ul>`
}

/** @param rows cells as HTML */
const renderList = (heads: readonly string[], rows: readonly (readonly string[])[]): string =>
  [
    `<table class="hunt-text"><tr>${heads.map((text) => tag('th', text)).join('')}</tr>`,
    ...rows.map((cells) => `<tr>${cells.map((cell) => `<td>${cell}</td>`).join('')}</tr>`),
    '</table>',
  ].join('\n')

const renderRules = ({ rules }: HuntPage): readonly string[] => {
  const order = ['broken', 'not-tested', 'undecided', 'held']
  const sorted = rules.toSorted((a, b) => order.indexOf(a.status) - order.indexOf(b.status))
  const rows = sorted.map(({ status, says, situation, source }) => [
    `<span class="m-${status}">${ruleLabels[status]}</span>`,
    ...[says, situation, source].map(escapeHtml),
  ])
  return rows.length === 0 ? [] : [renderList(['result', 'rule', 'tested by', 'source'], rows)]
}

const renderWorkers = ({ workers }: HuntPage): readonly string[] => {
  if (workers === undefined) return []
  const rows = workers.map(({ name, schism, runs, now }) => [name, schism, formatCount(runs), now].map(escapeHtml))
  return [rows.length === 0 ? '<p>No worker has joined.</p>' : renderList(['worker', 'schism', 'runs', 'now'], rows)]
}

/** The page links to reports as `../RUN/report.html`. While the hunt runs, it reloads itself. */
export const renderHuntPage = async (page: HuntPage): Promise<{ readonly html: string; readonly policy: string }> => {
  const { system, outcome, findings, tables, coverage, command } = page
  const style = (await pageFiles()).style + STYLE
  const policy = contentPolicy({ script: '', worker: '', style }, [])
  const head = [
    `<meta http-equiv="Content-Security-Policy" content="${policy}">`,
    ...(outcome === 'running' ? [`<meta http-equiv="refresh" content="${REFRESH_MS.usual / 1000}">`] : []),
  ]
  const body = [
    '<main>',
    ...renderHead(page),
    ...renderSection('Findings by cause', findings.map(renderFinding)),
    ...renderSection(
      'Excused',
      describeExcuses(page.excuses).map((text) => tag('p', text)),
    ),
    ...renderSection('Workers', renderWorkers(page)),
    ...renderSection('What was tried', tables.length === 0 ? [] : [renderLegend(tables), ...tables.map(renderTable)]),
    ...renderSection('Rules', renderRules(page)),
    ...renderSection('Details', [tag('pre', command), `<pre>${coverage.map(escapeHtml).join('\n')}</pre>`]),
    '</main>',
  ]
  return { html: htmlPage(`schism hunt: ${escapeHtml(system)}`, style, head, body), policy }
}
