/** Shows the folder of a CI job. Its page is rendered from `ci.json`, because a stored page is untrusted. */
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { renderJobPage } from '../../../results/ci/page.ts'
import { ciFiles, readCiRecord } from '../../../results/ci/record.ts'
import { pageFiles } from '../../../results/report/page-files.ts'
import { files, storeFolders } from '../../../results/store.ts'
import { errorResponse, type HttpResponse, pageResponse } from './answer.ts'
import { resolveFileInRun } from './confine.ts'
import { fileResponse } from './run-files.ts'

const NAVIGATION = '<nav><p><a href="/#/">schism: all runs</a> · <a href="/#/hunts">hunts</a></p></nav>'

/** The server's address of a file in the job's folder. */
const locate = (folder: string, path: string): string | undefined => {
  if (resolveFileInRun(folder, path) === undefined) return undefined
  const parts = path.split('/').map(encodeURIComponent)
  const [first, id, ...rest] = parts
  if (first === ciFiles.findings) return `/job/${parts.join('/')}`
  if (first !== ciFiles.runs) return undefined
  if (id === storeFolders.pages) return `/pages/${rest.join('/')}`
  return rest[0] === files.report ? `/runs/${id}/report` : `/runs/${id}/files/${rest.join('/')}`
}

/** @param parts the path after `/job`: nothing for the page, or the file of a new finding */
export const answerForJob = async (job: string, parts: readonly string[]): Promise<HttpResponse> => {
  const folder = realpathSync.native(job)
  if (parts.length === 0) {
    const record = readCiRecord(join(folder, ciFiles.record))
    return pageResponse(renderJobPage(record, await pageFiles(), (path) => locate(folder, path), NAVIGATION))
  }
  const path = parts[0] === ciFiles.findings ? resolveFileInRun(folder, parts.join('/')) : undefined
  return path === undefined ? errorResponse(404, 'no such finding in this job') : fileResponse(path)
}
