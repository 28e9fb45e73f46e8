/**
 * The report as one file that opens from `file://` anywhere, for years, without a network. Its policy admits the
 * page's own script and style, and a worker made from the file's own text. What a tested system answered is in blocks
 * of data that no parser runs, and reaches the page only as text. `page/run-data.ts` describes the page.
 */
import { attachmentBlocks } from './attachments.ts'
import { contentPolicy, htmlPage, inline } from './html-page.ts'
import { operationBlocks } from './operations/encode.ts'
import type { PageFiles } from './page-build.ts'
import { type PageInput, pageData } from './page-data.ts'
import { pageFiles } from './page-files.ts'

export const reportPolicy = (files: PageFiles): string => contentPolicy(files, ['worker-src blob:'])

/** The page of a run, which may still be running. O(events); under 40 MB for a million operations. */
export const htmlReport = async (input: PageInput): Promise<string> => {
  const files = await pageFiles()
  const policy = reportPolicy(files)
  const operations = operationBlocks(input.history)
  const logs = (input.logs ?? []).map(({ lines }) => `${JSON.stringify(lines)}\n`)
  const blocks: string[] = []
  const messages = (input.messages ?? []).map(({ bytes }) => bytes)
  for await (const block of attachmentBlocks({ operations, logs, messages })) blocks.push(block)
  return htmlPage(
    'schism report',
    files.style,
    [`<meta http-equiv="Content-Security-Policy" content="${policy}">`],
    [
      '<noscript>This report needs JavaScript; the same verdict is in verdict.json.</noscript>',
      '<div id="page"></div>',
      `<script type="application/json" id="data">${embedded(pageData(input))}</script>`,
      `<script type="text/plain" id="worker">${inline(files.worker)}</script>`,
      // The script comes before the blocks, so that the page shows itself while they are read, or if they are cut off.
      `<script>${inline(files.script)}</script>`,
      ...blocks,
    ],
  )
}

/** JSON in which no tag, comment or line separator can begin. */
export const embedded = (data: unknown): string =>
  JSON.stringify(data)
    .replaceAll('<', '\\u003c')
    .replaceAll('\u2028', '\\u2028')
    .replaceAll('\u2029', '\\u2029')
