import { describe, expect, test } from 'vitest'
import { SimDisk } from '../../../harness/backends/shared/simulated/disk.ts'
import { huntFactory, listInvalidRuns } from '../../../harness/testing/trials.ts'
import { type Entry, Log } from './log.ts'
import { applyChange, type Configuration, isMajority, isVoter, promote } from './membership.ts'

const target = huntFactory('raft', 5)

test('the correct build keeps its promises and recovers', async () => {
  expect(await listInvalidRuns(target({}), 2)).toEqual([])
})

test('the correct build keeps its promises while its members change', async () => {
  const faults = ['partition', 'membership:shrink', 'membership:replace', 'membership:rival-changes', 'wipe']
  expect(await listInvalidRuns(target({}, { nodes: 5, faults }), 2)).toEqual([])
})

const three: Configuration = { voters: { n1: 'a', n2: 'b', n3: 'c' }, learners: [] }

describe('a Raft configuration', () => {
  test('adds or removes one server at a time, and ignores a repeated change', () => {
    const grown = applyChange(three, { add: 'n4' })
    expect(grown).toEqual({ ...three, learners: ['n4'] })
    expect(applyChange(grown, { add: 'n4' })).toBe(grown)
    expect(promote(grown, 'n4', 'd')).toEqual({
      voters: { ...three.voters, n4: 'd' },
      learners: [],
    })
    expect(applyChange(three, { remove: 'n2' }).voters).toEqual({ n1: 'a', n3: 'c' })
    expect(applyChange(three, { remove: 'n9' })).toBe(three)
  })

  test('excludes learners from majorities, and recognizes a voter by name and identity', () => {
    const grown = applyChange(three, { add: 'n4' })
    expect(isMajority(grown, ['n1', 'n4'])).toBe(false)
    expect(isMajority(grown, ['n1', 'n3'])).toBe(true)
    expect(isVoter(three, 'n1', 'a')).toBe(true)
    expect(isVoter(three, 'n1', 'another')).toBe(false)
  })
})

describe('the log', () => {
  const entry = (term: number, configuration?: Configuration): Entry => ({
    term,
    command: null,
    ...(configuration === undefined ? {} : { configuration }),
  })
  const two = applyChange(three, { remove: 'n3' })
  const open = (disk: SimDisk): Log => new Log(disk.storage((then) => then()))

  test('reports its latest configuration, and reverts to the previous one after a truncation', () => {
    const log = open(new SimDisk())
    for (const one of [entry(1, three), entry(1), entry(2, two)]) log.append(one)
    expect([log.configuration, log.configuredAt]).toEqual([two, 3])
    log.truncate(2)
    expect([log.configuration, log.configuredAt]).toEqual([three, 1])
  })

  test('keeps the configuration in a snapshot and after a restart', () => {
    const disk = new SimDisk()
    const log = open(disk)
    for (const one of [entry(1, three), entry(1), entry(2, two), entry(2)]) log.append(one)
    log.compactTo(2, null)
    for (const one of [log, open(disk)]) {
      expect(one.snapshot.configuration).toEqual(three)
      expect([one.configuration, one.configuredAt, one.lastIndex]).toEqual([two, 3, 4])
    }
    log.compactTo(3, null)
    expect(open(disk).configuration).toEqual(two)
  })
})
