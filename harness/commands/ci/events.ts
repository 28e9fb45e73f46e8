/** Reports the events of a CI run while it runs: as JSON lines for programs, and as text for users. */

import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { backendTraits } from '../../../results/backends.ts'
import { formatCaseLine } from '../../../results/ci/console.ts'
import { type CaseRecord, type CiRecord, ciFiles } from '../../../results/ci/record.ts'
import type { Outcome, Reason } from '../../../results/outcome.ts'
import { withFileError, writeAtomically } from '../../../results/store.ts'
import { classifyError } from '../../base/classify-error.ts'
import type { Progress } from '../../run/progress.ts'

/** Each JSON line also contains `version` and `tMs`, the time since the start. */
export type CiEvent =
  | {
      readonly event: 'begin'
      /** Number of cases in this shard, and in all shards together. */
      readonly cases: number
      readonly matrix: number
      readonly shard?: CiRecord['shard']
    }
  | {
      readonly event: 'case-begin'
      readonly name: string
      readonly backend: CaseRecord['backend']
      readonly command: string
    }
  /** The case is retried after an infrastructure failure. */
  | {
      readonly event: 'retry'
      readonly name: string
      readonly nth: number
      readonly reason: string
    }
  /** The schedule of a violation was repeated. */
  | {
      readonly event: 'again'
      readonly name: string
      readonly nth: number
      readonly outcome: Outcome
    }
  | { readonly event: 'case-end'; readonly case: CaseRecord }
  | {
      readonly event: 'end'
      readonly code: number
      readonly counts: Readonly<Record<CaseRecord['result'], number>>
    }

export class CiEventLog {
  /** The first error when writing the event file. A full disk must not affect the runs. */
  failure: Reason | undefined
  private readonly path: string

  constructor(
    folder: string,
    private readonly tookMs: () => number,
    private readonly progress: Progress,
  ) {
    this.path = join(folder, ciFiles.events)
    writeAtomically(folder, ciFiles.events, '')
  }

  readonly emit = (event: CiEvent): void => {
    const line = JSON.stringify({ version: 1, tMs: Math.round(this.tookMs()), ...event })
    this.write(`${line}\n`)
    const text = describeEvent(event)
    if (text !== undefined) this.progress.printLine(text)
  }

  private write(line: string): void {
    if (this.failure !== undefined) return
    try {
      withFileError(this.path, 'cannot be written', () => appendFileSync(this.path, line))
    } catch (error) {
      this.failure = classifyError(error)
    }
  }
}

const describeEvent = (event: CiEvent): string | undefined => {
  switch (event.event) {
    case 'begin':
      return event.cases === event.matrix ? `${event.cases} cases` : `${event.cases} of ${event.matrix} cases`
    case 'case-begin':
      // Do not announce simulated runs: they end before a user could read the line.
      return backendTraits[event.backend].isInMemory ? undefined : `starts     ${event.name}`
    case 'retry':
      return `retry      ${event.name}: ${event.reason}`
    case 'again':
      return `repeated   ${event.name}: ${event.outcome}`
    case 'case-end':
      // Print nothing for skipped cases. There may be thousands, and the final report summarizes them.
      return event.case.result === 'not-run' ? undefined : formatCaseLine(event.case)
    case 'end':
      return undefined
  }
}
