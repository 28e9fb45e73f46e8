import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { jsonOutputSchemas } from '../../../results/archive/documents.ts'
import { describeBranches, findDecisiveInterval } from '../../../results/contracts/branches.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { random } from '../../base/random.ts'
import { commandIn } from '../../testing/command.ts'
import { exploreBranches } from './branches.ts'
import { findStop, parseStopAt } from './stop-at.ts'

const cwd = createTestFolder()
const schism = commandIn({ cwd })
const finding = join(import.meta.dirname, '../../../corpus/findings/raft/RA3')

describe('the branch search', () => {
  const explore = (shows: (atS: number, seed: number) => boolean | undefined) =>
    exploreBranches({
      endS: 8,
      isOver: () => false,
      measure: async (atS, seeds) => {
        const shown = seeds.flatMap((seed) => shows(atS, seed) ?? [])
        return { runs: shown.length, violations: shown.filter(Boolean).length }
      },
    })

  // The more often early branches fail, the more branches it takes to rule out chance, and the wider the interval gets.
  test.each([
    [0, 0.15],
    [0.15, 0.15],
    [0.5, 1],
  ])(
    'finds the moment after which all branches fail, when a fraction %d of earlier branches fail too',
    async (share, mostS) => {
      let wrong = 0
      const widths = []
      for (let nth = 1; nth <= 1000; nth++) {
        const chance = random(nth)
        const decisiveS = 0.5 + 6 * chance.float()
        const moments = await explore((atS) => atS > decisiveS || chance.float() < share)
        const { avoidable, inevitable } = findDecisiveInterval(moments)
        if (avoidable === undefined || inevitable === undefined) continue
        widths.push(inevitable.atS - avoidable.atS)
        if (decisiveS < avoidable.atS || decisiveS > inevitable.atS) wrong++
      }
      expect(wrong).toBeLessThanOrEqual(10)
      expect(widths.filter((width) => width < mostS).length).toBeGreaterThanOrEqual(900)
    },
  )

  test('reports no interval if the few failing branches could be chance', () => {
    const moments = [
      { atS: 0, violations: 2, runs: 4 },
      { atS: 0.15, violations: 2, runs: 4 },
      { atS: 0.2, violations: 4, runs: 4 },
      { atS: 1, violations: 1, runs: 1 },
    ]
    expect(describeBranches({ version: 1, anomaly: 'lost', moments })).toBe(
      'At 0.15 s, a branch still avoided lost. A larger --budget finds when it became inevitable.',
    )
  })

  test('ends early if every branch from the start fails, or if no branch has a verdict', async () => {
    const moments = await explore(() => true)
    expect(describeBranches({ version: 1, anomaly: 'lost', moments })).toMatch(/^All 12 branches from the start/)
    expect(describeBranches({ version: 1, anomaly: 'lost', moments: await explore(() => undefined) })).toMatch(
      /no step yet/,
    )
  })
})

test('--stop-at accepts a time or event within the run, and rejects out-of-range or malformed values', () => {
  const find = (text: string) => findStop(parseStopAt(text), finding)
  expect(find('50ms').atNs).toBe(50e6)
  expect(find('event:2').says).toContain('event 2 ')
  expect(() => find('event:99999')).toThrow(/has the events 0 to/)
  expect(() => find('1h')).toThrow(/the run ends at/)
  expect(() => find('log:(')).toThrow(/Invalid regular expression/)
  expect(() => find('soon')).toThrow(/expected a time/)
})

test.each([
  [['replay', finding, '--branch'], /only works with processes on virtual time/],
  [['replay', finding, '--control'], /only works with a known bug/],
  [['replay', 'etcd-watch-goes-bak'], /did you mean "etcd-watch-goes-back"/],
  [['replay', 'minio-if-match-missing-object', '--control'], /has none/],
  [['check', 'valkey-torn-log'], /a known bug has no recorded history/],
  [['replay', finding, '--exec', 'ls'], /only works with --stop-at/],
  [['replay', finding, '--branch', '--runs', '2'], /cannot be combined/],
  [['shrink', './nowhere'], /no such file or folder/],
])('%j is refused', async (words, message) => {
  expect(await schism(...words)).toMatchObject({
    exitCode: 254,
    stderr: expect.stringMatching(message),
  })
})

test('shrink minimizes a simulated run', async () => {
  const run = 'test raft --backend sim --option bug=RA4 -w set -f partition --time-limit 4 --rate 30 --seed 1'
  expect((await schism(...run.split(' '))).exitCode).toBe(1)
  const { exitCode, stdout } = await schism('shrink', 'latest', '--shrink-runs', '100000', '--jobs', '1', '--json')
  const { before, after } = JSON.parse(stdout).hunt
  jsonOutputSchemas.shrink!.parse(JSON.parse(stdout))
  expect([exitCode, before.operations > 50, after.operations <= 3, after.episodes]).toEqual([1, true, true, 1])
})
