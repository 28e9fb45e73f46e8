/** The verdict of an input that no checker has seen. */
import { conclude, type Reason } from './outcome.ts'
import type { VerdictRecord } from './run.ts'

export const makeUnjudgedVerdict = (input: string, reason: Reason): VerdictRecord => ({
  version: 1,
  input,
  ...conclude([reason]),
  valid: 'unknown',
  anomalies: [],
  checkers: {},
  notes: [],
})
