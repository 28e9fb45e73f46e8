import { describe, expect, test } from 'vitest'
import type { ClusterWith } from '../../../harness/index.ts'
import { testCluster, testTopology } from '../../../harness/testing/faults.ts'
import {
  damagePlanFields,
  findFilesToDamage,
  fingerprintContent,
  rejectMajorityDamage,
  resolveDamageTargets,
} from './damage.ts'

describe('file damage', () => {
  const refused = (targets: Parameters<typeof rejectMajorityDamage>[0]['targets'], size = 5) =>
    rejectMajorityDamage({ targets }, testTopology(size))

  test('is rejected on more than a minority', () => {
    expect(refused(['n1', 'n2', 'n3'])).toBe(
      'would damage 3 of 5 nodes, more than a minority: choose fewer, or set "force": true',
    )
    expect(refused('all')).toMatch('5 of 5')
    expect(refused('majority')).toMatch('3 of 5')
    expect(refused('followers')).toMatch('4 of 5')
    expect(refused('server')).toMatch('5 of 5')
    expect(refused({ role: 'server', pick: 'majority' })).toMatch('3 of 5')
  })
  test('is allowed on a minority, and on a single-node cluster', () => {
    expect(refused(['n1', 'n2'])).toBeUndefined()
    for (const selector of ['one', 'minority', 'primary', 'leader']) expect(refused(selector)).toBeUndefined()
    expect(refused({ role: 'server', pick: 'one' })).toBeUndefined()
    expect(refused('all', 1)).toBeUndefined()
  })
  test('is allowed on all nodes if the plan sets "force"', () => {
    expect(rejectMajorityDamage({ targets: 'all', force: true }, testTopology(5))).toBeUndefined()
  })
  test('is also rejected at injection time if the targets are a majority', async () => {
    const cluster = { ...testCluster(3), disks: {} } as ClusterWith<'disks' | 'processes'>
    const plan = { targets: ['n1', 'n2'], glob: '*', seed: 1 }
    await expect(resolveDamageTargets(cluster, plan)).rejects.toThrow('would damage 2 of 3 nodes')
    expect(await resolveDamageTargets(cluster, { ...plan, force: true })).toEqual(['n1', 'n2'])
  })
})

test('the error for a glob that matches nothing lists existing files', async () => {
  const list = async (_: string, glob: string) => (glob === '**/*' ? [{ path: 'wal/0.wal', bytes: 8 }] : [])
  const cluster = { ...testCluster(3), disks: { list } } as unknown as ClusterWith<'disks'>
  await expect(findFilesToDamage(cluster, 'n1', '*.db')).rejects.toThrow(
    'no file with content matches "*.db" in the data folder of n1: it has 1 files, such as wal/0.wal',
  )
})

test('a fingerprint is hex for short content and a hash for long content', () => {
  expect(fingerprintContent(Buffer.from([0, 255]))).toBe('00ff')
  expect(fingerprintContent(Buffer.alloc(17))).toMatch(/^sha256:[0-9a-f]{16}$/)
})

test('a glob that could take minutes to match is refused', () => {
  const globs = ['**/*.{wal,snap}', `${'*?'.repeat(10)}X`, '+(+(?))X', '{?,?}'.repeat(30)]
  expect(globs.map((glob) => damagePlanFields.glob.safeParse(glob).success)).toEqual([true, false, false, false])
})

test.each(['**/{?,?}+X', '[a-z]+[a-z]+X', '*|*X', `{${'?,'.repeat(50)}?}X`, '*'.repeat(40)])(
  'the glob %s, which could repeat or branch without limit, is refused',
  (glob) => {
    expect(damagePlanFields.glob.safeParse(glob).success).toBe(false)
  },
)

test.each(['**/[0-9]*.sst', 'rabbit@n1/**/*', 'base/[^_]*'])('the glob %s is accepted', (glob) => {
  expect(damagePlanFields.glob.safeParse(glob).success).toBe(true)
})
