/**
 * Measures which functions of a Node program run, with V8's own coverage. That needs a script inside the program, and
 * changes the steps of a run. So the verdict of such a run must not count.
 */
import { z } from 'zod'
import { tryOr } from '../../../../checkers/core/try-or.ts'
import { readRegularFile } from '../../../../results/regular-file.ts'

/** Where a node has the script. It writes its reports beside it. */
export const COVERAGE_SCRIPT_PATH = '/schism/coverage.cjs'
/** A node may be killed at any time, so the script reports this often. */
export const REPORT_PERIOD_MS = 250

/**
 * Each report has only what V8 has not reported before. A line has `FILE:LINE NAME`, and whether the function has run.
 */
export const COVERAGE_SCRIPT = String.raw`
const { appendFileSync, readFileSync } = require('fs')
const session = new (require('inspector').Session)()
session.connect()
session.post('Profiler.enable')
session.post('Profiler.startPreciseCoverage', { callCount: false, detailed: false })
const folder = process.cwd()
const written = new Set()
const reportScript = ({ url, functions }) => {
  if (!url.startsWith('file:') || /\/node_modules\/|^file:\/\/\/(usr\/(share|lib)\/|opt\/yarn)/.test(url)) return
  const path = require('url').fileURLToPath(url)
  if (path === __filename) return
  const source = readFileSync(path, 'utf8')
  for (const { functionName, ranges: [{ startOffset, count }] } of functions) {
    // The first is the file itself, and the second are the fields of a class.
    if ((startOffset === 0 && functionName === '') || functionName.startsWith('<')) continue
    const key = [url, startOffset, count].join()
    if (written.has(key)) continue
    written.add(key)
    const place = require('path').relative(folder, path) + ':' + source.slice(0, startOffset).split('\n').length
    appendFileSync(__filename + '.jsonl', JSON.stringify([place + ' ' + (functionName || '(anonymous)'), count > 0]) + '\n')
  }
}
const report = () =>
  session.post('Profiler.takePreciseCoverage', (_, answer) => {
    for (const script of answer?.result ?? []) try { reportScript(script) } catch {}
  })
setInterval(report, ${REPORT_PERIOD_MS}).unref()
process.on('exit', report)
`

/** Returns the variables with which each Node process loads the script. */
export const withCoverageScript = (env: Readonly<Record<string, string>>): Record<string, string> => ({
  ...env,
  NODE_OPTIONS: `--require ${COVERAGE_SCRIPT_PATH} ${env.NODE_OPTIONS ?? ''}`.trim(),
})

const reportLine = z.tuple([z.string(), z.boolean()])

/**
 * Returns nothing if the node has written no reports, or has damaged them.
 * @param root the node's root folder on this host
 */
export const readNodeCoverage = (root: string): readonly (readonly [string, boolean])[] =>
  tryOr([], () => {
    const report = readRegularFile(`${root}${COVERAGE_SCRIPT_PATH}.jsonl`, { root })
    const lines = `${report}`.trimEnd().split('\n')
    return lines.map((line) => reportLine.parse(JSON.parse(line)))
  })
