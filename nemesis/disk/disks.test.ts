import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type ClusterWith, type Fault, random, type Targets } from '../../harness/index.ts'
import { testTopology } from '../../harness/testing/faults.ts'
import { chooseNodesWithDisks } from '../shared/disks.ts'
import bitflip from './damage/bitflip.ts'
import copyChunk from './damage/copy-chunk.ts'
import snapshotRestore from './damage/snapshot-restore.ts'
import truncate from './damage/truncate.ts'
import diskError from './disk-error.ts'
import diskFull from './disk-full.ts'
import diskSlow from './disk-slow.ts'
import diskStall from './disk-stall.ts'
import loseUnsynced from './lose-unsynced.ts'

const faults = {
  'damage:bitflip': bitflip,
  'damage:copy-chunk': copyChunk,
  'disk-error': diskError,
  'disk-full': diskFull,
  'disk-slow': diskSlow,
  'disk-stall': diskStall,
  'lose-unsynced': loseUnsynced,
  'damage:snapshot-restore': snapshotRestore,
  'damage:truncate': truncate,
} as unknown as Readonly<Record<string, Fault>>

const topology = (size: number) => testTopology(size, size % 2 === 1)

describe.each(Object.entries(faults))('generated plans of %s', (_, fault) => {
  test('match the schema, are deterministic, name only existing nodes and are never rejected', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 0, max: 9 }), fc.integer(), (size, nth, seed) => {
        const plan = fault.plan(topology(size), random(seed), nth)
        expect(fault.schema.parse(JSON.parse(JSON.stringify(plan)))).toEqual(plan)
        expect(fault.unknownNodes(plan, topology(size))).toEqual([])
        expect(fault.refuses?.(plan, topology(size))).toBeUndefined()
        expect(fault.plan(topology(size), random(seed), nth)).toEqual(plan)
      }),
    )
  })
})

test('the first generated lose-unsynced plan targets all nodes', () => {
  expect(loseUnsynced.plan(topology(3), random(1), 0)).toEqual({ targets: 'all' })
})

test('a handwritten plan may omit the glob, but other fields must be present and in range', () => {
  const plan = { targets: ['n1'], seed: 1, flips: 3 }
  expect(bitflip.schema.parse(plan)).toEqual({ ...plan, glob: '**/*' })
  expect(bitflip.schema.safeParse({ ...plan, flips: 0 }).success).toBe(false)
  expect(bitflip.schema.safeParse({ targets: ['n1'], flips: 3 }).success).toBe(false)
  expect(diskSlow.schema.safeParse({ targets: 'all', bytesPerSecond: 1 }).success).toBe(false)
})

describe('beside a node without a data folder', () => {
  test('generated plans name only the other nodes', () => {
    const mixed = { ...testTopology(3, false), stateless: ['n1', 'n3'] }
    const drawn = Array.from({ length: 20 }, (_, seed) => `${loseUnsynced.plan(mixed, random(seed), 1).targets}`)
    expect(new Set(drawn)).toEqual(new Set(['all', 'n2']))
  })

  test('a group leaves that node out, and a list that names it is refused', async () => {
    const findRefusal = async (name: string) => (name === 'back' ? new Error('back has no data folder') : undefined)
    const choose = (targets: Targets) =>
      chooseNodesWithDisks({ disks: { findRefusal } } as ClusterWith<'disks'>, ['api', 'back'], { targets })
    expect(await choose('all')).toEqual(['api'])
    await expect(choose(['api', 'back'])).rejects.toThrow('back has no data folder')
  })
})
