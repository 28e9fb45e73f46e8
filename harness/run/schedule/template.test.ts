import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Schedule } from '../../../results/contracts/schedule.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { Option } from '../../plugin/options.ts'
import type { Template } from '../../plugin/template.ts'
import { testTopology } from '../../testing/faults.ts'
import { expandTemplate } from './template.ts'

const { faults, templates } = await loadCatalog()
const LONG_S = 1e6
const make = (
  asked: string,
  changes: { nodes?: number; seed?: number; limitS?: number; membership?: 'none' } = {},
): Schedule =>
  expandTemplate({
    asked,
    templates,
    faults,
    topology: { ...testTopology(changes.nodes ?? 3), hasMembership: changes.membership !== 'none' },
    random: random(changes.seed ?? 1),
    timeLimitS: changes.limitS ?? LONG_S,
  })

const anyValue = (option: Option): fc.Arbitrary<number | boolean> => {
  if (!('min' in option)) return fc.boolean()
  const { type, min, max } = option
  return type === 'integer' ? fc.integer({ min, max: Math.min(max, min + 20) }) : fc.double({ min, max, noNaN: true })
}

describe.each([...templates])('template %s', (name, template: Template) => {
  test('names its source', () => {
    expect(template.source.length).toBeGreaterThan(10)
  })

  test('makes a valid schedule that fits into a minute with its default parameters', () => {
    for (const nodes of [Math.max(3, template.needs.nodes ?? 1), 5])
      expect(make(name, { nodes, limitS: 60 }).episodes).not.toEqual([])
  })

  test('makes the same schedule from the same seed, for any parameters', async () => {
    const values = fc.record(
      Object.fromEntries(Object.entries(template.parameters).map(([key, option]) => [key, anyValue(option)])),
    )
    await fc.assert(
      fc.property(values, fc.integer(), (given, seed) => {
        const asked = `${name}:${Object.entries(given)
          .map((pair) => pair.join('='))
          .join(',')}`
        expect(make(asked, { seed, nodes: 5 })).toEqual(make(asked, { seed, nodes: 5 }))
      }),
    )
  })
})

describe('a template request is rejected for', () => {
  test.each([
    [
      'an unknown template',
      'isolate-leader',
      /unknown template "isolate-leader"; did you mean "isolate-leader-then-heal"\?/,
    ],
    ['an unknown parameter', 'flapping-leader:time=3', /flapping-leader: time: unknown; did you mean "times"\?/],
    ['a parameter out of range', 'flapping-leader:times=0', /times=0: expected an integer from 1 to 100/],
    ['a parameter that is no number', 'flapping-leader:up=soon', /up=soon: expected a number from 0 to 600 \(s\)/],
    ['a parameter without a value', 'flapping-leader:up', /up=: expected a number/],
    ['half a time', 'flapping-leader:times=2.5', /expected an integer/],
  ])('%s', (_, asked, message) => {
    expect(() => make(asked)).toThrow(message)
  })

  test('a schedule that exceeds the time limit', () => {
    expect(() => make('isolate-leader-then-heal:for=50', { limitS: 60 })).toThrow(
      /--template isolate-leader-then-heal:for=50: episodes\.1: ends at 110 s: after the time limit of 60 s/,
    )
  })

  test('a cluster that is too small', () => {
    expect(() => make('flapping-leader', { nodes: 2 })).toThrow(/needs at least 3 nodes, but the cluster has 2/)
  })

  test('a system without membership changes', () => {
    expect(() => make('rival-leaders', { nodes: 5, membership: 'none' })).toThrow(/needs membership changes/)
  })
})
