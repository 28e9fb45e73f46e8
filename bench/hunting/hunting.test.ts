/** The benchmark must hold what its page promises, and must not give credit or a pass that a hunt has not earned. */
import { describe, expect, test } from 'vitest'
import { pathInPackage } from '../../harness/base/version.ts'
import { readKnownBugs } from '../../results/contracts/known-bug.ts'
import type { Bug, Finding } from './bug.ts'
import { bugs, heldBack } from './bugs.ts'
import { catalogBugs } from './catalog.ts'
import { formatScores, type Hunted, listControlViolations, type Measurement, score } from './score.ts'
import { hunt, prove, reproduce } from './trials.ts'
import type { Execution, Sighting, Workbench } from './workbench.ts'

const named = (name: string): Bug => bugs.find((bug) => bug.name === name)!
const [progress, staleRead] = [named('etcd-progress-notice-too-early'), named('etcd-stale-read')]

const sight = (type: string, atS: number, more: Partial<Finding> = {}): Sighting => ({
  anomalies: [{ type, summary: 'text' }],
  nodes: 3,
  options: {},
  faults: [],
  atS,
  ...more,
})

test('there are 32 bugs or more: half real, 16 or more in replicated systems, and a third held back', () => {
  const share = (isCounted: (bug: Bug) => boolean) => bugs.filter(isCounted).length / bugs.length
  expect(new Set(bugs.map(({ name }) => name)).size).toBe(bugs.length)
  expect(bugs.length).toBeGreaterThanOrEqual(32)
  expect(share(({ isReal }) => isReal)).toBeGreaterThanOrEqual(1 / 2)
  expect(bugs.filter(({ area }) => area === 'replicated').length).toBeGreaterThanOrEqual(16)
  expect(share(({ name }) => heldBack.has(name))).toBeGreaterThanOrEqual(1 / 3)
})

describe('a known bug', () => {
  const known = readKnownBugs(pathInPackage('corpus/known-bugs'))

  test.each(catalogBugs)('explains its own recorded run, and no other bug of its version does: $name', (bug) => {
    const { anomaly, recorded, parameters, options = {}, schedule } = known.get(bug.name)!
    const finding = {
      anomalies: [{ type: anomaly, summary: recorded!.affected.summary! }],
      nodes: parameters.nodes ?? 3,
      options,
      faults: parameters.faults ?? schedule?.episodes.map(({ fault }) => fault) ?? [],
    }
    const rivals = bugs.filter(({ subject }) => subject.name === bug.subject.name)
    expect(rivals.filter(({ explains }) => explains(finding))).toEqual([bug])
  })

  test.each([
    ['etcd-stale-read', sight('stale-read', 1, { faults: ['partition'] })],
    ['etcd-watch-goes-back', sight('out-of-order', 1, { faults: ['kill'], options: { progress: 'yes' } })],
    ['etcd-single-node-loses-writes', sight('lost', 1, { faults: ['kill'] })],
    [
      'postgres-merge-lost-update',
      sight('wrong-total', 1, { options: { writes: 'update', isolation: 'serializable' } }),
    ],
  ])('does not explain its anomaly in a run that lacks its cause: %s', (name, finding) => {
    expect(named(name).explains(finding)).toBe(false)
  })
})

describe('a hunt', () => {
  /** Shows the violations one after the other, and then ends at `endS`, unless it is stopped before. */
  const play = (all: readonly Sighting[], endS: number, validRuns = 1): Pick<Workbench, 'execute'> => ({
    async execute(_, isEnough) {
      const at = (usedS: number) => all.filter(({ atS }) => atS <= usedS)
      const usedS = Array.from({ length: endS }, (_, s) => s).find((s) => isEnough!(at(s), s)) ?? endS
      return { store: '', outcome: 'valid', runs: 1, validRuns, finders: [], sightings: at(usedS), usedS }
    },
  })
  const limits = { seed: 1, capS: 120 }
  const seen = [sight('after-progress', 10), sight('lost', 20), sight('stale-read', 30, { faults: ['pause'] })]

  test('stops when all bugs of its subject have shown, and reports the other violations', async () => {
    expect(await hunt(play(seen, 300), progress.subject, [progress, staleRead], limits)).toMatchObject({
      usedS: 30,
      foundS: { [progress.name]: 10, [staleRead.name]: 30 },
      unexplained: ['lost: text'],
    })
  })

  test('of a control goes on to the cap, and each of its violations fails the benchmark', async () => {
    const hunted = await hunt(play(seen, 300), progress.control, [], limits)
    expect(hunted.usedS).toBe(120)
    expect(listControlViolations({ hunts: [hunted] }, [progress])).toHaveLength(3)
    expect(listControlViolations({ hunts: [{ ...hunted, subject: progress.subject.name }] }, [progress])).toEqual([])
  })

  test('of a control does not pass without a valid run', async () => {
    await expect(hunt(play([], 300, 0), progress.control, [], limits)).rejects.toThrow('no run of the control is valid')
  })

  test('does not report a bug that its tier leaves out', async () => {
    const { foundS, unexplained } = await hunt(play(seen, 300), progress.subject, [staleRead], limits, [progress])
    expect([Object.keys(foundS), unexplained]).toEqual([[staleRead.name], ['lost: text']])
  })

  test('that ends before the cap is neither a miss nor a passed control', async () => {
    await expect(hunt(play([], 50), progress.control, [], limits)).rejects.toThrow('in 50 processor seconds')
    await expect(hunt(play([], 50), progress.subject, [progress], limits)).rejects.toThrow('has ended')
  })
})

test('a proof needs the bug’s own anomaly, and a valid control', async () => {
  const tryWith = (shown: string, outcome: string) => {
    const execute: Workbench['execute'] = async ({ argv }) =>
      ({ outcome, sightings: argv.includes('--control') ? [] : [sight(shown, 1)] }) as unknown as Execution
    return prove({ execute }, progress)
  }
  expect(await tryWith('after-progress', 'valid')).toBe('seed 1: after-progress: text')
  await expect(tryWith('lost', 'valid')).rejects.toThrow('no seed shows it')
  await expect(tryWith('after-progress', 'unknown')).rejects.toThrow("the control's outcome is unknown")
})

test('a reproduction must see a harm, and none in the control', async () => {
  const tryWith = (...harms: readonly string[]) =>
    reproduce(
      { install: async () => '.' },
      { ...progress, missingFault: 'slices', prove: (isControl) => ({ argv: ['-p', `'${harms[+isControl]}'`] }) },
    )
  expect(await tryWith('garbled', '')).toBe('without schism, which lacks slices: garbled')
  await expect(tryWith('', '')).rejects.toThrow('sees no harm')
  await expect(tryWith('garbled', 'lost')).rejects.toThrow('in the control, lost')
})

describe('the score', () => {
  const hunted = (seed: number, foundS: Hunted['foundS']): Hunted => ({
    subject: progress.subject.name,
    seed,
    usedS: 121,
    runs: 1,
    foundS,
    finders: [],
    unexplained: [],
  })
  const hunts = [hunted(2, { [progress.name]: 120.5 }), hunted(1, { [progress.name]: 30, [staleRead.name]: 10 })]
  const measurement: Measurement = { commit: '', processor: '', capS: 120, hunts }

  test('counts a miss as the cap, and a finding after the cap as a miss', () => {
    expect(score(measurement, [progress, staleRead])).toEqual({ tried: 4, found: 2, meanS: 70 })
  })

  test('shows a bug that is held back only in the sums', () => {
    const text = formatScores(measurement, [progress, staleRead], new Set([staleRead.name]))
    expect(text).toMatch(/etcd-progress-notice-too-early +30 +-\n/)
    expect(text).toMatch(/held back +1 +1 of 2 +65\n/)
    expect(text).not.toContain(staleRead.name)
  })
})
