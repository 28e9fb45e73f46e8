/**
 * The routes of `schism serve`. Data is read from the store on request. Slow work runs on a worker thread, one job at a
 * time, so the server stays responsive.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { tryOr } from '../../../checkers/core/try-or.ts'
import type { RunDifference } from '../../../results/archive/difference.ts'
import type { RunIndex } from '../../../results/archive/index.ts'
import type { RunRow } from '../../../results/archive/row.ts'
import { configurationKey } from '../../../results/archive/select.ts'
import { readStoredRun } from '../../../results/archive/stored.ts'
import { listHuntIds } from '../../../results/contracts/hunt-page.ts'
import { readRegularFile } from '../../../results/regular-file.ts'
import { checkInlineCode, contentPolicy, htmlPage } from '../../../results/report/html-page.ts'
import type { PageFiles } from '../../../results/report/page-build.ts'
import { pageFiles } from '../../../results/report/page-files.ts'
import { reportPolicy } from '../../../results/report/render/html.ts'
import { renderHuntPage } from '../../../results/report/render/hunt.ts'
import { files, writeAtomically } from '../../../results/store.ts'
import { monotonicMs } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { isRunLive } from '../../base/heartbeat.ts'
import { workerPool } from '../../base/worker-pool.ts'
import type { CheckLimits } from '../../judge/limits.ts'
import { JudgePool } from '../../judge/pool.ts'
import { errorResponse, type HttpResponse, htmlResponse, jsonResponse, pageResponse } from './answer.ts'
import { checkAgain } from './check-again.ts'
import { resolveFileInRun, resolveRunInStore } from './confine.ts'
import { HistoryFollowers } from './follow.ts'
import { listHunts, readHunt } from './hunts.ts'
import { answerForJob } from './job.ts'
import { selectTablePage } from './query.ts'
import { markIfKilled, readCurrentRow } from './rows.ts'
import { fileResponse, listRunFiles, zipResponse } from './run-files.ts'

export interface SiteOptions {
  readonly store: string
  /** The folder of the CI job to which the store belongs. */
  readonly job?: string | undefined
  readonly index: RunIndex
  /** Whether runs may be checked again, which writes their verdicts and reports. */
  readonly changes: 'allowed' | 'refused'
  readonly budget: CheckLimits
}

export interface Request {
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
}

/** How many runs of a configuration are listed. */
const MAX_HISTORY_RUNS = 300

/** How long the list of runs is cached. */
const CACHE_MS = 1000

export class Site {
  private readonly followers = new HistoryFollowers()
  private readonly pool: JudgePool
  /** Runs the functions of `thread.ts`, one at a time. */
  private readonly background = workerPool<unknown, unknown>(new URL('./thread.js', import.meta.url), { threads: 1 })
  private rows: readonly RunRow[] = []
  private readMs = Number.NEGATIVE_INFINITY

  constructor(private readonly options: SiteOptions) {
    this.pool = new JudgePool(options.budget, 'report', 1)
  }

  async answer({ method, path, query }: Request): Promise<HttpResponse> {
    const parts = path.split('/').slice(1).map(decodePart)
    if (parts.includes(undefined)) return errorResponse(400, 'invalid address: wrong percent-encoding')
    const [first, second, id = '', ...rest] = parts as string[]
    if (method === 'POST') return this.checkAgain(path, id)
    const { job } = this.options
    if (path === '/') return indexPage(job !== undefined)
    if (first === 'job' && job !== undefined) return answerForJob(job, parts.slice(1) as string[])
    if (path === '/api/runs') return jsonResponse(selectTablePage(this.knownRows(), query))
    if (path === '/api/hunts') return jsonResponse(listHunts(this.options.store, query))
    if (path === '/api/diff') return this.compare(query)
    if (first === 'api' && second === 'history') return this.configurationHistory(id)
    if (first === 'api' && second === 'runs') return this.runDetails(id, rest.join('/'))
    if (first === 'pages' && parts.length === 2) return this.huntPage(second!)
    // The page of a hunt links to reports by their paths in the store.
    if (second === files.report && parts.length === 2) return this.runFile(first!, ['report'])
    return first === 'runs' ? this.runFile(second ?? '', [id, ...rest]) : notFound
  }

  async close(): Promise<void> {
    this.followers.close()
    this.pool.close()
    await this.background.destroy()
  }

  private async huntPage(name: string): Promise<HttpResponse> {
    const { store } = this.options
    const id = listHuntIds(store).find((one) => `${one}.html` === name)
    if (id === undefined) return errorResponse(404, 'no such hunt in this store')
    return pageResponse(await renderHuntPage(readHunt(store, id), true))
  }

  private knownRows(): readonly RunRow[] {
    if (monotonicMs() - this.readMs < CACHE_MS) return this.rows
    const { index, store } = this.options
    this.rows = index.rows().map((row) => (row.outcome === 'unfinished' ? markIfKilled(join(store, row.id), row) : row))
    this.readMs = monotonicMs()
    return this.rows
  }

  private rowOf(id: string): RunRow | undefined {
    const find = (): RunRow | undefined => this.knownRows().find((row) => row.id === id)
    const row = find()
    if (row !== undefined) return row
    // Reload the cached list, because the run may have started since it was read.
    this.readMs = Number.NEGATIVE_INFINITY
    return find()
  }

  private runDetails(id: string, what: string): HttpResponse {
    const folder = resolveRunInStore(this.options.store, id)
    if (folder === undefined || !existsSync(join(folder, files.run))) return noRun
    if (what === 'live') return this.progress(folder)
    if (what !== '') return notFound
    const row = readCurrentRow(folder)
    const { run, verdict, missing } = readStoredRun(folder)
    const { changes } = this.options
    return jsonResponse({ row, run, verdict, missing, files: listRunFiles(folder), changes })
  }

  private runFile(id: string, [what = '', ...rest]: readonly string[]): HttpResponse | Promise<HttpResponse> {
    const folder = resolveRunInStore(this.options.store, id)
    if (folder === undefined || !existsSync(join(folder, files.run))) return noRun
    if (what === 'report' && rest.length === 0) return this.report(folder)
    if (what === 'zip' && rest.length === 0) return zipResponse(folder, id)
    if (what !== 'files') return notFound
    const path = resolveFileInRun(folder, rest.join('/'))
    return path === undefined ? errorResponse(404, 'no such file in this run') : fileResponse(path)
  }

  /**
   * Summarizes the runs with the same configuration as run `id`: the violation count and the latest runs, oldest first.
   */
  private configurationHistory(id: string): HttpResponse {
    const row = this.rowOf(id)
    if (row === undefined) return noRun
    const configuration = configurationKey(row)
    const runs = this.knownRows().filter((one) => configurationKey(one) === configuration)
    const count = (...outcomes: readonly RunRow['outcome'][]) =>
      runs.filter(({ outcome }) => outcomes.includes(outcome)).length
    return jsonResponse({
      row,
      total: runs.length,
      judged: count('valid', 'violation', 'unknown'),
      violations: count('violation'),
      runs: runs.slice(0, MAX_HISTORY_RUNS).reverse(),
    })
  }

  /** The progress of a run, as server-sent events. */
  private progress(folder: string): HttpResponse {
    return {
      type: 'text/event-stream; charset=utf-8',
      body: (response) => {
        response.write('retry: 2000\n\n')
        const leave = this.followers.watch(folder, (progress) => {
          // Drop events for a slow client instead of buffering them.
          if (!response.writableNeedDrain) response.write(`data: ${JSON.stringify(progress)}\n\n`)
        })
        response.on('close', leave)
      },
    }
  }

  private async compare(query: URLSearchParams): Promise<HttpResponse> {
    const folders = ['a', 'b'].map((name) => resolveRunInStore(this.options.store, query.get(name) ?? ''))
    const [one, other] = folders
    if (one === undefined || other === undefined) return noRun
    return this.inBackground('compareRuns', [one, other], (found) => jsonResponse(found as RunDifference))
  }

  /**
   * Serves the stored report or renders a new one. Saves the new one if changes are allowed, and the run has ended with
   * a verdict and a history.
   */
  private async report(folder: string): Promise<HttpResponse> {
    const path = join(folder, files.report)
    const page = await pageFiles()
    const stored = existsSync(path) ? readRegularFile(path) : undefined
    // The content security policy would block the script in a report from another schism version.
    if (stored?.includes(page.script) && stored.includes(page.style)) return reportPage(stored, page)
    const isComplete =
      !isRunLive(folder) && [files.verdict, files.history].every((name) => existsSync(join(folder, name)))
    return this.inBackground('makeReport', folder, (result) => {
      const html = result as string
      if (isComplete && this.options.changes === 'allowed') writeAtomically(folder, files.report, html)
      return reportPage(html, page)
    })
  }

  /** Reruns the checkers on a run. This is the only POST route. */
  private async checkAgain(path: string, id: string): Promise<HttpResponse> {
    if (path !== `/api/runs/${id}/check`) return errorResponse(405, 'method not allowed: expected GET')
    if (this.options.changes === 'refused')
      return errorResponse(403, 'read-only: start "schism serve --allow-changes" to check runs again')
    const folder = resolveRunInStore(this.options.store, id)
    if (folder === undefined) return noRun
    const answer = await checkAgain(folder, this.pool)
    if ('refusal' in answer) return errorResponse(409, answer.refusal)
    this.readMs = Number.NEGATIVE_INFINITY
    return jsonResponse({ ...answer, row: readCurrentRow(folder) })
  }

  /** Runs a task on the worker thread. If the thread runs out of memory, only this request fails. */
  private inBackground(
    name: keyof typeof import('./thread.ts'),
    task: unknown,
    answer: (result: unknown) => HttpResponse,
  ): Promise<HttpResponse> {
    return this.background.run(task, { name }).then(answer, (error: unknown) => errorResponse(500, messageOf(error)))
  }
}

const notFound = errorResponse(404, 'no such page')
const noRun = errorResponse(404, 'no such run in this store')

/** The single-page app. Its inline script fetches all data from the API. */
const indexPage = async (hasJob: boolean): Promise<HttpResponse> => {
  const page = await pageFiles(join(import.meta.dirname, 'page'))
  const body = htmlPage('schism', page.style, hasJob ? ['<meta name="job" content="/job">'] : [], [
    '<noscript>This page needs JavaScript; "schism show" lists the same on a terminal.</noscript>',
    `<script>${checkInlineCode(page.script)}</script>`,
  ])
  return htmlResponse(body, contentPolicy(page, [`connect-src 'self'`, `frame-ancestors 'none'`]))
}

/**
 * Serves a report with a strict content security policy, because a stored report is untrusted. Only schism's own script
 * may run, in a sandboxed origin that cannot send requests to this server.
 */
const reportPage = (body: string | Buffer, page: PageFiles): HttpResponse =>
  htmlResponse(body, `sandbox allow-scripts; frame-ancestors 'none'; ${reportPolicy(page)}`)

const decodePart = (part: string): string | undefined => tryOr(undefined, () => decodeURIComponent(part))
