/** Renders the page of a hunt as one HTML file. */

import { PAGE_SILENCE_MS } from '../../contracts/heartbeat.ts'
import {
  type HuntPage,
  type MapCell,
  type MapTable,
  type Mark,
  marks,
  type UnminimizedViolation,
} from '../../contracts/hunt-page.ts'
import { files } from '../../store.ts'
import { describeExcuses } from '../excuses.ts'
import { pageFiles } from '../page-files.ts'
import { ruleLabels } from '../rules.ts'
import { formatCount, pluralize, printableLine } from '../text.ts'
import {
  escapeHtml,
  formatUtc,
  renderHeader,
  renderLines,
  renderList,
  renderSection,
  renderStaticPage,
  type StaticPage,
  tag,
} from './static-page.ts'

const STYLE = `
.hunt-levels li{display:flex;gap:14px;align-items:center}.hunt-levels meter{flex:none;width:min(140px,20vw)}
.scroll{max-height:90vh}.hunt-map{overflow-wrap:normal}
@media (min-width:1280px){.scroll:not(:has(thead th:nth-child(22))){max-height:none;overflow:visible}}
.hunt-legend{display:flex;flex-wrap:wrap;gap:4px 22px;font-size:13.5px}
.hunt-map{width:auto}.hunt-map th,.hunt-map td{border:1px solid var(--line);padding:3px 7px;vertical-align:middle}
.hunt-map tr:last-child td{border-bottom:1px solid var(--line)}.hunt-map td{text-align:center;font-size:12.5px}
.hunt-map thead th{position:sticky;top:0;background:var(--page);vertical-align:bottom;text-align:center;white-space:normal}
.hunt-map.many thead span{display:inline-block;writing-mode:vertical-rl;rotate:180deg;max-height:130px;text-align:left;line-height:1.2}
.hunt-map tbody th{font:12.5px/1.4 var(--mono);color:var(--text);white-space:normal;min-width:240px;max-width:680px;overflow-wrap:anywhere}
.m-broken,.m-broken a{color:var(--bad);font-weight:700}.m-known{color:var(--broken)}.m-undecided{color:var(--unsure)}
.m-survived,.m-held{color:var(--good)}.m-untried,.m-not-tested{color:var(--quiet)}
td.m-broken,td.m-known,td.m-undecided,td.m-survived{background:color-mix(in srgb,currentColor 11%,transparent)}
@media (max-width:700px){.hunt-map tbody th{min-width:150px}}
`

const MARKS: Readonly<Record<Mark, readonly [sign: string, text: string]>> = {
  broken: ['✗', 'broken'],
  known: ['!', 'broken by a known finding'],
  undecided: ['?', 'missed its place or had no verdict'],
  survived: ['✓', 'survived'],
  untried: ['○', 'not tried'],
}

/** Shown in place of "running" once a hunt has stopped giving signs of life. */
export const KILLED =
  'The hunt has stopped without a result, probably because it was killed. This is what it had found.'

const RELOAD_MS = 4000

/**
 * Reloads the page of a running hunt. A killed hunt cannot rewrite its file, so the page itself notices that it is
 * overdue. Until this script has run, the file only claims to be unfinished. It keeps reloading for a while, because
 * the hunt may only have stalled.
 */
const SCRIPT = `
const note = document.getElementById('killed')
const lateMs = note ? Date.now() - note.dataset.due : -Infinity
if (lateMs >= 0) note.hidden = false
document.querySelector('.badge').textContent = lateMs >= 0 ? 'INTERRUPTED' : 'RUNNING'
if (lateMs < 120000) setTimeout(() => location.reload(), lateMs < 0 ? Math.min(${RELOAD_MS}, 50 - lateMs) : ${RELOAD_MS})
`

/** A table with more columns than this turns their names sideways. */
const MAX_WIDE_COLUMNS = 9

const linkReport = (text: string, run: string): string =>
  `<a href="../${encodeURIComponent(run)}/${files.report}">${escapeHtml(text)}</a>`

const renderDeadline = ({ aliveAt, updatedAt }: HuntPage): string =>
  `<p id="killed" data-due="${Date.parse(aliveAt ?? updatedAt) + PAGE_SILENCE_MS}" hidden>${KILLED}</p>`

const renderHead = (page: HuntPage, hasDeadline: boolean): readonly string[] => {
  const { outcome, system, updatedAt, headline, totals, remarks, levels } = page
  const state = hasDeadline ? 'unfinished' : outcome
  return renderHeader(state, `hunt of ${system}, as of ${formatUtc(updatedAt)}`, headline, [
    ...(hasDeadline ? [renderDeadline(page)] : []),
    ...[totals, ...remarks].map((text) => tag('p', text)),
    '<ul class="hunt-levels">',
    ...levels.map(
      ({ text, done, total }) =>
        `<li><meter aria-hidden="true" value="${done}" max="${total || 1}"></meter>${escapeHtml(text)}</li>`,
    ),
    '</ul>',
  ])
}

const renderFinding = ({ id, anomalies, faults, count, run, summary, replay }: HuntPage['findings'][0]): string =>
  [
    `<div class="finding"><p><b>${linkReport(`${id}: ${anomalies.join(', ')}`, run)}</b>`,
    escapeHtml(` with ${faults.join(', ') || 'no fault'}, found by ${pluralize(count, 'run')}`),
    `</p>${tag('p', printableLine(summary, 400))}<p class="quiet">${tag('code', replay)}</p></div>`,
  ].join('')

const renderViolation = ({ seed, anomalies, faults, summary, replay, shrink, run }: UnminimizedViolation): string => {
  const title = `seed ${seed}: ${anomalies.join(', ')}`
  return [
    `<div class="finding"><p><b>${run === undefined ? escapeHtml(title) : linkReport(title, run)}</b>`,
    escapeHtml(` with ${faults.join(', ') || 'no fault'}`),
    `</p>${tag('p', printableLine(summary, 400))}`,
    ...[replay, shrink].map((command) => `<p class="quiet">${tag('code', command)}</p>`),
    '</div>',
  ].join('')
}

const renderUnminimized = ({ unminimized: { listed, total } = { listed: [], total: 0 } }: HuntPage): string[] => [
  ...listed.map(renderViolation),
  ...(total > listed.length ? [tag('p', `and ${pluralize(total - listed.length, 'more violation')}`)] : []),
]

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
    `<div class="scroll" tabindex="0" role="group" aria-label="${escapeHtml(title)}">`,
    `<table class="hunt-map${columns.length > MAX_WIDE_COLUMNS ? ' many' : ''}">`,
    `<thead><tr><td></td>${columns.map((text) => `<th>${tag('span', text)}</th>`).join('')}</tr></thead><tbody>`,
    ...rows.map(({ label, cells }) => `<tr>${tag('th', label)}${cells.map(renderCell).join('')}</tr>`),
    '</tbody></table></div>',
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

/**
 * The page links to reports as `../RUN/report.html`. While the hunt runs, it reloads itself.
 * @param isServed whether a server has found out if the hunt still runs, so that the browser's clock need not
 */
export const renderHuntPage = async (page: HuntPage, isServed = false): Promise<StaticPage> => {
  const { system, outcome, findings, tables, coverage, command } = page
  const isRunning = outcome === 'running'
  const body = [
    ...renderHead(page, isRunning && !isServed),
    ...renderSection('Findings by cause', findings.map(renderFinding)),
    ...renderSection('Violations that are not minimized', renderUnminimized(page)),
    ...renderSection(
      'Excused',
      describeExcuses(page.excuses).map((text) => tag('p', text)),
    ),
    ...renderSection('Workers', renderWorkers(page)),
    ...renderSection('What was tried', tables.length === 0 ? [] : [renderLegend(tables), ...tables.map(renderTable)]),
    ...renderSection('Rules', renderRules(page)),
    ...renderSection('Details', [tag('pre', command), renderLines(coverage)]),
  ]
  const script = isRunning ? SCRIPT : ''
  return renderStaticPage(await pageFiles(), { title: `schism hunt: ${system}`, style: STYLE, script, body })
}
