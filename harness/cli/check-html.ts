/** `schism check --html FILE`: writes the report page of one history. */
import { basename, dirname, resolve } from 'node:path'
import { writeAtomically } from '../../results/store.ts'
import { collectErrorMessages, UsageError } from '../base/errors.ts'
import type { JudgeResult } from '../judge/worker.ts'
import { warn } from './command.ts'

/**
 * Returns the function that saves the page. Its failure is only a warning, because the verdict still holds.
 * @throws UsageError if the other arguments do not fit
 */
export const openHtmlFile = (file: string, inputs: readonly string[], isFollowing: boolean | undefined) => {
  if (isFollowing) throw new UsageError('--html: cannot be combined with --follow')
  if (inputs.length > 1) throw new UsageError(`--html: found ${inputs.length} histories, expected one`)
  // In `check --html a.edn b.edn`, the first history would otherwise be overwritten.
  if (!/\.html?$/i.test(file)) throw new UsageError(`--html ${file}: expected a file name that ends in .html`)
  return ({ page = { failure: 'the history was not read and checked to its end' } }: JudgeResult, isLoud: boolean) => {
    const [failure] =
      'html' in page
        ? collectErrorMessages(() => writeAtomically(dirname(file), basename(file), page.html))
        : [page.failure]
    if (failure !== undefined) warn(`--html: could not write the report: ${failure}`)
    else if (isLoud) console.log(`report: ${resolve(file)}`)
  }
}
