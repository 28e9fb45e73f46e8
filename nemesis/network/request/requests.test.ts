import { expect, test } from 'vitest'
import type { RecordedRun } from '../../../harness/index.ts'
import { listDistinctRequests } from './requests.ts'

test('the requests of a job offer no place for a fault, because no plan can name the job', () => {
  const members = ['web', 'db'].map((name) => ({ name, role: name, serves: false }))
  const events = ['clients', 'web', 'job'].map((from, number) => ({
    type: 'request',
    number,
    at: 1,
    from,
    to: 'db',
    words: 'SELECT',
  }))
  const run = { events, topology: { members }, fromS: 0, untilS: 2 } as unknown as RecordedRun
  expect(listDistinctRequests(run, 'request').map(({ from }) => from)).toEqual(['clients', 'web'])
})
