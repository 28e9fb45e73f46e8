/** The verdict of an input that no checker has seen. */

import { deriveConclusion, type Reason } from './outcome.ts'
import type { VerdictRecord } from './run.ts'
import { storedVersions } from './versions.ts'

export const makeUnjudgedVerdict = (input: string, reason: Reason): VerdictRecord => ({
  version: storedVersions.verdict,
  input,
  ...deriveConclusion([reason]),
  valid: 'unknown',
  anomalies: [],
  checkers: {},
  notes: [],
})
