import { expect, test } from 'vitest'
import type { RecordedRun } from '../../../harness/index.ts'
import cut from './cut.ts'
import slice from './slice.ts'

const record = (calls: number, ...requests: readonly object[]) =>
  ({
    calls: Array.from({ length: calls }, (_, nth) => ({ f: 'upload', at: 1 + nth / 100, endS: 1.005 + nth / 100 })),
    events: requests.map((one, number) => ({ type: 'request', number, at: 1, words: `${number}`, ...one })),
    topology: { members: ['api', 'db'].map((name) => ({ name, role: name })) },
    fromS: 0.5,
    untilS: 3,
  }) as unknown as RecordedRun

const UPLOAD = { from: 'clients', to: 'api', protocol: 'http' }

test('an upload is cut at each place by both endings, at once and after a pause', () => {
  const plans = cut.listPoints!(record(1, UPLOAD)).map(({ plan }) => plan)
  for (const place of ['first-byte', 'head', 'middle', 'last-byte']) {
    const ways = plans.filter((one) => one.place === place).flatMap(({ by, pauseMs }) => [by, pauseMs])
    expect(new Set(ways)).toEqual(new Set(['close', 'reset', 0, 500]))
  }
})

test('the first level cuts only the writes of clients, once each', () => {
  const run = record(1, UPLOAD, { ...UPLOAD, isRead: true }, { from: 'api', to: 'db' })
  const basic = cut.listPoints!(run).filter(({ isBasic }) => isBasic)
  expect(basic.map(({ plan }) => plan)).toMatchObject([{ from: 'clients', request: '0', place: 'middle' }])
})

test('the first level slices the whole sample to the end of its run, and the second each call in each way', () => {
  const [whole, ...others] = slice.listPoints!(record(100, UPLOAD))
  expect([whole, others]).toMatchObject([{ isBasic: true, plan: { way: 'in-turn', afterwards: 'slices-stay' } }, []])
  expect(whole!.at + whole!.for).toBeGreaterThan(2)
  const single = slice.listPoints!(record(1, UPLOAD))
  expect(single.map(({ place, isBasic }) => [place, isBasic])).toEqual(Array(7).fill(['upload', false]))
})

test('the minimizer narrows slices to one way and one link', () => {
  const links = [
    { from: 'api', to: 'db' },
    { from: 'db', to: 'api' },
  ]
  const narrow = (plan: Parameters<NonNullable<typeof slice.narrow>>[0], met = links) =>
    slice.narrow!(plan, { healEvidence: { held: true, summary: '', details: { links: met } }, suspectTimesS: [] })
  expect(narrow({ way: 'in-turn' })[0]).toEqual({ way: 'middle' })
  expect(narrow({ way: 'middle' })).toEqual(links.map((link) => ({ way: 'middle', ...link })))
  expect(narrow({ way: 'middle', ...links[0] }, links.slice(0, 1))).toEqual([])
})
