/**
 * Writes the report as one self-contained HTML file that opens from `file://` without a network. Its
 * Content-Security-Policy allows only the page's own script, style and worker. Responses from the system under test are
 * stored in non-executable data blocks and rendered only as text. See `page/run-data.ts` for the page's structure.
 */
import { encodeAttachments } from '../attachments.ts'
import { checkInlineCode, contentPolicy, htmlPage } from '../html-page.ts'
import { operationBlocks } from '../operations/encode.ts'
import type { PageFiles } from '../page-build.ts'
import { pageFiles } from '../page-files.ts'
import { withServers } from '../servers.ts'
import { type PageInput, pageData } from './page-data.ts'

export const reportPolicy = (files: PageFiles): string => contentPolicy(files, ['worker-src blob:'])

/** Renders the report of a run, which may still be in progress. O(events); under 40 MB for a million operations. */
export const htmlReport = async (given: PageInput): Promise<string> => {
  const input = withServers(given)
  const files = await pageFiles()
  const policy = reportPolicy(files)
  const operations = operationBlocks(input.history)
  const logs = (input.logs ?? []).map(({ lines }) => `${JSON.stringify(lines)}\n`)
  const blocks: string[] = []
  const messages = (input.messages ?? []).map(({ bytes }) => bytes)
  for await (const block of encodeAttachments({ operations, logs, messages })) blocks.push(block)
  return htmlPage(
    'schism report',
    files.style,
    [`<meta http-equiv="Content-Security-Policy" content="${policy}">`],
    [
      '<noscript>This report needs JavaScript; the same verdict is in verdict.json.</noscript>',
      '<div id="page"></div>',
      `<script type="application/json" id="data">${toScriptSafeJson(pageData(input))}</script>`,
      `<script type="text/plain" id="worker">${checkInlineCode(files.worker)}</script>`,
      // The script precedes the blocks, so that the page renders while they load, and even if the file is truncated.
      `<script>${checkInlineCode(files.script)}</script>`,
      ...blocks,
    ],
  )
}

/** Serializes to JSON that is safe inside `<script>`, by escaping `<` and the Unicode line separators. */
export const toScriptSafeJson = (data: unknown): string =>
  JSON.stringify(data).replaceAll('<', '\\u003c').replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')
