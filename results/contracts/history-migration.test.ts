import { expect, test } from 'vitest'
import { toStoredEvent, upgradeEvent } from './history-migration.ts'

const inject = (f: string, fields: object) => ({
  process: 'nemesis',
  f,
  value: { phase: 'inject', episode: 0, ...fields },
})

test.each([
  ['kill', { targets: 'one' }, {}],
  ['clock-jump', { ms: -500 }, { clockShiftMs: -500 }],
  ['clock-drift', { ppm: 500 }, { clockShiftMs: 0 }],
  ['wipe', { force: true }, { isForced: true }],
  ['request:delay', { request: 'COMMIT' }, { atRequest: 'COMMIT', onlyDelays: true }],
  ['syscall:crash', { losesUnsynced: true }, { failsNoCall: true, atSystemCall: true, powerFailure: 'possible' }],
  ['constructor', null, {}],
])('a stored injection of %s with %j gets its effects, and is stored again without them', (f, planned, effects) => {
  const stored = inject(f, { planned })
  expect(upgradeEvent(stored)).toEqual(inject(f, { planned, effects }))
  expect(JSON.stringify(toStoredEvent(inject(f, { planned, effects })))).toBe(JSON.stringify(stored))
})

test.each([
  ['brownout', { powerFailure: 'certain' }],
  ['clockwork', {}],
])('effects of %s that do not follow from its name are stored, and read as they are', (f, effects) => {
  const event = inject(f, { planned: {}, effects })
  expect(toStoredEvent(event)).toBe(event)
  expect(upgradeEvent(event)).toBe(event)
})

test.each([
  { process: 0, f: 'slow', value: { phase: 'inject' } },
  { process: 'nemesis', f: 'slow', value: { phase: 'heal', episode: 0 } },
  { process: 'nemesis', f: 'start-partition', value: null },
])('the event %j injects no fault of schism, and stays as it is', (event) => {
  expect(upgradeEvent(event)).toBe(event)
  expect(toStoredEvent(event)).toBe(event)
})
