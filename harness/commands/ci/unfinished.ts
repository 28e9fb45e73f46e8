/**
 * Keeps the reports of a job up to date while it runs. A CI service kills a job at its time limit, and the folder must
 * then show what was found so far, and never a pass.
 */
import { type CiRecord, concludeMatrix } from '../../../results/ci/record.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import { monotonicMs, wallTime } from '../../base/clock.ts'
import { describeJob } from './case-record.ts'
import { openOutputFolder, writeReports } from './reports.ts'

export const UNFINISHED: Reason = {
  code: 'run-lost',
  message: 'the job has not finished: it is still running, was killed, or could not start',
}

/** Writing takes at most this share of the time, because a matrix may have thousands of short cases. */
const MAX_SHARE = 0.05

export class UnfinishedReports {
  private nextMs = 0
  private timer: NodeJS.Timeout | undefined
  private hasViolation = false

  /** Replaces the reports of an earlier job. @throws UsageError, StoreError */
  constructor(
    private readonly folder: string,
    config: string,
  ) {
    openOutputFolder(folder)
    writeReports({ ...describeJob(wallTime(), 0, config), ...concludeMatrix(0, [], [UNFINISHED]) }, folder)
  }

  /** Writes the record soon, and at once if it has the first violation. The final reports name any failure to write. */
  update(createRecord: () => CiRecord, isViolation = false): void {
    this.stop()
    const write = (): void => {
      const begun = monotonicMs()
      writeReports(createRecord(), this.folder)
      this.nextMs = begun + (monotonicMs() - begun) / MAX_SHARE
    }
    const waitMs = isViolation && !this.hasViolation ? 0 : this.nextMs - monotonicMs()
    this.hasViolation ||= isViolation
    if (waitMs <= 0) write()
    else this.timer = setTimeout(write, waitMs).unref()
  }

  stop(): void {
    clearTimeout(this.timer)
  }
}
