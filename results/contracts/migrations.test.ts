/** A verdict of version 1 keeps its advice. The sentences are those that the release wrote, and must not be updated. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import { reasonSchema } from '../archive/verdict.ts'
import { withMigration } from './migrations.ts'

const verdict = withMigration('verdict', z.object({ reasons: z.array(reasonSchema) }))

test.each([
  ['infrastructure', 'setting up shop failed: POST /login: 503 starting', 'setup-too-early'],
  ['infrastructure', 'setting up shop failed: POST /login: 400 no user', 'setup-refused'],
  ['infrastructure', 'fault disk-full: db has no data folder: no volume is its own', 'no-data-folder'],
  ['not-ready', 'shop is not ready: ECONNREFUSED 10.0.0.2:80: it listens only on 127.0.0.1:80', 'listens-on-localhost'],
  ['not-ready', 'shop is not ready: api (exit code 1) ended', 'service-ended'],
  ['not-ready', 'n0 answered init with error: expected init_ok; nothing on standard error', 'program-protocol'],
  ['not-ready', 'n0 ended with exit code 1; nothing on standard error', 'program-ended'],
  ['broken-client', '"buy" has failed 60 times and never succeeded: POST /buy: 401 who?', 'needs-login'],
  ['too-few-operations', 'buy never succeeded in 9 calls; the last one: refused with "POST /buy: 404"', 'no-route'],
  ['unexpected-answer', '"stock": its check threw for null: no length', 'check-threw'],
  ['not-ready', 'shop is not ready after 60 s: it did not answer', undefined],
])('%s, "%s", has the mistake %s', (code, message, mistake) => {
  const reasons = [{ code, message }]
  expect(verdict.parse({ version: 1, reasons }).reasons).toEqual([{ code, message, mistake }])
  expect(verdict.parse({ version: 2, reasons }).reasons).toEqual(reasons)
})
