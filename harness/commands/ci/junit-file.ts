/** Writes the results of `schism test`, `replay` and `hunt` as a JUnit file. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { type CaseRecord, concludeMatrix } from '../../../results/ci/record.ts'
import { withFileError } from '../../../results/store.ts'
import { wallTime } from '../../base/clock.ts'
import { describeJob } from './case-record.ts'

/** A JUnit file. It is created at once, so that an invalid path fails before anything runs. */
export class JUnitFile {
  private readonly startedAt = wallTime()

  /** @throws StoreError if the file cannot be created */
  constructor(private readonly path: string) {
    withFileError(path, 'cannot be written', () => mkdirSync(dirname(path), { recursive: true }))
    this.fill('')
  }

  /** @throws StoreError if the file can no longer be written */
  async write(cases: readonly CaseRecord[]): Promise<void> {
    const { junit } = await import('../../../results/ci/junit.ts')
    const job = describeJob(this.startedAt, wallTime().getTime() - this.startedAt.getTime(), '')
    this.fill(junit({ ...job, ...concludeMatrix(cases.length, cases, []) }))
  }

  private fill(text: string): void {
    withFileError(this.path, 'cannot be written', () => writeFileSync(this.path, text))
  }
}
