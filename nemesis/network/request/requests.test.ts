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

test('encrypted requests to outside hosts are distinct, although they look alike', () => {
  const list = (protocol: string) => {
    const request = { type: 'request', at: 1, from: 'web', to: 'clients', words: 'about 256 bytes', protocol }
    const events = [1, 2].map((number) => ({ ...request, number }))
    const run = { events, topology: { members: [{ name: 'web', role: 'web' }] }, fromS: 0, untilS: 2 }
    return listDistinctRequests(run as unknown as RecordedRun, 'request').map((one) => one.toPoint('', 0, 0).plan.nth)
  }
  expect(['https', 'http'].map(list)).toEqual([[1, 2], [1]])
})
