import { expect, test } from 'vitest'
import { History } from '../../../checkers/core/history/history.ts'
import { withDurabilityRule } from '../../../checkers/run/durability.ts'
import { findClockShiftMs } from '../../../checkers/shared/clock-shift.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { readEpisodes } from '../../../checkers/shared/fault-events.ts'
import { inferEffects } from '../../../checkers/shared/implied-effects.ts'
import { buildRunHistory, episode, read } from '../../../checkers/testing/run-histories.ts'
import { loadPlugIns } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Topology } from '../../plugin/topology.ts'
import { checkPlan } from './check.ts'
import { findEffects, findRecordedEffects } from './effects.ts'
import { generateSchedule } from './generate.ts'

const faults = await loadPlugIns('faults')

const topology = {
  members: ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true })),
  hasPrimaries: true,
  hasMembership: true,
} as unknown as Topology

/** Fields that no drawn plan has. Each fault gets those that its schema accepts. */
const RARE_FIELDS = [{}, { force: true }, { request: 'POST /charges' }, { losesUnsynced: true, keeps: {} }]

/** These came after the first release, so every history stores their effects. */
const LATER_FAULTS = ['request:delay-lookup']
const earlierFaults = [...faults].filter(([name]) => !LATER_FAULTS.includes(name))

// A failure is no bug: such histories then store `effects`, and a replay of an earlier one is no longer identical.
test.each(earlierFaults)('the effects of %s are those that a stored history implies', (f, fault) => {
  const plans = [0, 1, 2, 3]
    .map((nth) => fault.plan(topology, random(nth), nth) as object)
    .flatMap((plan) => RARE_FIELDS.map((fields) => ({ ...plan, ...fields }) as Json))
    .filter((plan) => fault.schema.safeParse(plan).success)
  expect(plans).not.toEqual([])
  for (const planned of plans) expect(inferEffects(f, planned)).toStrictEqual(findEffects(fault, planned))
})

const runWith = (effects: Fault['effects'], plan: Json) => {
  const write = read(1).map((event) => ({ ...event, f: 'write', value: 1 }))
  const own = episode(2, 3, { fault: 'brownout', effects: findEffects({ effects } as Fault, plan) })
  return buildRunHistory(write, own, read(4))
}

test.each([
  [{ powerFailure: 'certain' }, 1],
  [{ powerFailure: 'possible' }, 0],
  [{}, 0],
] as const)('after a fault of a user with the effects %j, %i reads test durability', (effects, reads) => {
  const { rules } = withDurabilityRule(() => ({ valid: true }), { isMain: true, mayRefuseTornFiles: false })
  expect(rules![0]!.situation.count(runWith(effects, {}))).toBe(reads)
})

test('a fault of a user shifts the clocks by what it declares for its plan', () => {
  const effects = { clockShiftMs: (plan: Json) => -1000 * (plan as { behindS: number }).behindS }
  expect(findClockShiftMs(runWith(effects, { behindS: 3 }))).toBe(3000)
})

test.each([
  [
    { powerfailure: 'certain' },
    /^fault own: effects: .*"powerfailure"; expected an object with some of powerFailure, /,
  ],
  [['power-failure'], /^fault own: effects: .*expected an object/],
  [{ clockShiftMs: () => '1 s' }, /^fault own: effects\.clockShiftMs: .*expected number/],
])('the effects %j are refused before a run, in a written and in a generated schedule', (effects, message) => {
  const context = { faults: new Map([['own', { ...faults.get('kill')!, effects } as Fault]]), topology }
  expect(() => checkPlan('plan', { fault: 'own', plan: { targets: 'one' } }, context)).toThrow(message)
  expect(() => generateSchedule({ ...context, timeLimitS: 10, random: random(1) })).toThrow(message)
})

test('a fault with effect in place of effects is refused', () => {
  const context = { faults: new Map([['own', { ...faults.get('kill')!, effect: { freezes: true } }]]), topology }
  expect(() => checkPlan('plan', { fault: 'own', plan: { targets: 'one' } }, context)).toThrow('did you mean "effects"')
})

test.each([
  ['clock-jump', faults.get('clock-jump'), false, { clockShiftMs: 500 }],
  ['disk-full', {}, false, { diskError: 'full' }],
  ['brownout', { effects: { powerFailure: 'certain' } }, true, { powerFailure: 'certain' }],
  ['clockwork', { effects: {} }, true, {}],
])('a history that is made from events gives checkers the effects of %s', (f, fault, isRecorded, expected) => {
  const effects = findRecordedEffects(f, fault, { ms: 500 })
  expect(effects !== undefined).toBe(isRecorded)
  const value = { phase: 'inject', episode: 0, planned: { ms: 500 }, effects }
  const history = History.from([{ index: 0, time: 0, type: 'invoke', process: 'nemesis', f, value }])
  expect(readEpisodes(history)[0].effects).toEqual(expected)
})
