/** Collects a node's standard error. If there is too much, only the beginning and the end are kept. */

import { formatSeconds, truncate } from '../../../../checkers/shared/format.ts'
import { maskSecrets } from '../../../base/secrets.ts'
import { SEARCHED_LINES } from '../logged-error.ts'

/** How many characters to keep, at least, at each end. */
const KEPT_CHARACTERS = 4e6
const LINE_CHARACTERS = 4000
const QUOTED_CHARACTERS = 200

/** Masks secrets before truncating, because a truncated secret would no longer be recognized. */
export const quoteOutput = (printed: string): string => `'${truncate(maskSecrets(printed), QUOTED_CHARACTERS)}'`

export class ErrorOutput {
  /** How many characters were printed and are not kept. */
  omitted = 0
  private readonly parts = ['']
  private unfinished = ''
  private last: readonly string[] = []

  /** Appends output of the process. @returns the lines that are now complete */
  add(text: string, atNs: number): readonly string[] {
    const lines = (this.unfinished + text).split('\n').map((line) => {
      this.omitted += Math.max(0, line.length - LINE_CHARACTERS)
      return line.slice(0, LINE_CHARACTERS)
    })
    this.unfinished = lines.pop()!
    this.last = [...this.last, ...lines.filter((line) => line.trim() !== '')].slice(-3)
    const time = formatSeconds(atNs, 6)
    const { parts } = this
    parts.push(parts.pop() + lines.map((line) => `${time} ${line}\n`).join(''))
    if (parts.at(-1)!.length > KEPT_CHARACTERS) parts.push('')
    if (parts.length > 3) this.omitted += parts.splice(1, 1)[0]!.length
    return lines
  }

  /** The last lines, on one line; empty if there are none. */
  get end(): string {
    return [...this.last, this.unfinished]
      .filter((line) => line !== '')
      .map((line) => quoteOutput(line.trim()))
      .join(', ')
  }

  /** The last lines that were printed at or after `atNs`, without their timestamps. */
  linesSince(atNs: number): readonly string[] {
    const lines = this.parts.join('').split('\n').slice(-SEARCHED_LINES, -1)
    const recent = lines.filter((line) => Number.parseFloat(line) >= Number(formatSeconds(atNs, 6)))
    return [...recent.map((line) => line.slice(line.indexOf(' ') + 1)), this.unfinished]
  }

  /** The retained output. Each line begins with its time in seconds. */
  get text(): string {
    return this.parts.join('') + this.unfinished
  }
}
