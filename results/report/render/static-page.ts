/**
 * The parts of pages that are rendered once, as text: those of hunts and of CI jobs. Every text is escaped, because it
 * may come from the tested system, and the Content-Security-Policy allows only the page's own style and script.
 */
import type { Outcome } from '../../contracts/outcome.ts'
import { checkInlineCode, contentPolicy, htmlPage } from '../html-page.ts'
import type { PageFiles } from '../page-build.ts'
import { printableLine } from '../text.ts'

/** Adds to the style of a run's report, which defines the colours. */
const STYLE = `
main{max-width:1280px;padding-top:28px;overflow-wrap:anywhere}h1{margin-bottom:10px}a{color:var(--ok)}
h2{margin-bottom:8px}h3{margin-top:28px}section{margin-top:26px;padding-top:18px}
code,pre{font:12.5px/1.5 var(--mono)}pre{white-space:pre-wrap}
.finding{border-left:3px solid var(--bad);padding-left:14px;margin:12px 0}.finding p{margin:2px 0}
.list td{white-space:normal}.list td:first-child{white-space:nowrap}
@media (max-width:700px){.list thead{display:none}.list td{display:block;border:0;padding:0}
.list td:first-child{white-space:normal}.list tr{display:block;padding:8px 0;border-bottom:1px solid var(--line)}}
`

const TONES: Readonly<Record<Outcome | 'running' | 'unfinished', string>> = {
  valid: 'good',
  violation: 'bad',
  unknown: 'unsure',
  interrupted: 'unsure',
  running: 'unsure',
  unfinished: 'unsure',
  error: 'broken',
}

export const escapeHtml = (text: string): string =>
  printableLine(text, 4000).replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)

export const tag = (name: string, text: string): string => `<${name}>${escapeHtml(text)}</${name}>`

export const renderLines = (lines: readonly string[]): string => `<pre>${lines.map(escapeHtml).join('\n')}</pre>`

/** @param parts as HTML. Without any, there is no section */
export const renderSection = (title: string, parts: readonly string[]): readonly string[] =>
  parts.length === 0 ? [] : [`<section><h2>${title}</h2>`, ...parts, '</section>']

/** A table of texts. In a narrow window, the cells of a row stand below each other. @param rows cells as HTML */
export const renderList = (heads: readonly string[], rows: readonly (readonly string[])[]): string =>
  [
    `<table class="list"><thead><tr>${heads.map((text) => tag('th', text)).join('')}</tr></thead><tbody>`,
    ...rows.map((cells) => `<tr>${cells.map((cell) => `<td>${cell}</td>`).join('')}</tr>`),
    '</tbody></table>',
  ].join('\n')

/** @example '2027-01-09 05:40:46 UTC' */
export const formatUtc = (iso: string): string => `${iso.slice(0, 19).replace('T', ' ')} UTC`

/** The top of a page. @param parts as HTML */
export const renderHeader = (
  state: keyof typeof TONES,
  subject: string,
  headline: string,
  parts: readonly string[],
): readonly string[] => [
  `<header class="${TONES[state]}"><p class="eyebrow"><span class="badge">${state.toUpperCase()}</span>`,
  `<span class="quiet">${escapeHtml(subject)}</span></p>`,
  tag('h1', headline),
  ...parts,
  '</header>',
]

export interface StaticPage {
  readonly html: string
  /** Its Content-Security-Policy, for a server's header. */
  readonly policy: string
}

interface PageParts {
  readonly title: string
  /** As HTML. */
  readonly body: readonly string[]
  readonly style?: string
  readonly script?: string
}

/** @param report the files of a run's report, whose style the page shares */
export const renderStaticPage = (report: PageFiles, { title, body, script = '', ...own }: PageParts): StaticPage => {
  const style = report.style + STYLE + (own.style ?? '')
  const policy = contentPolicy({ script, worker: '', style }, [])
  const head = [`<meta http-equiv="Content-Security-Policy" content="${policy}">`]
  const scripts = script === '' ? [] : [`<script>${checkInlineCode(script)}</script>`]
  return { html: htmlPage(escapeHtml(title), style, head, ['<main>', ...body, '</main>', ...scripts]), policy }
}
