import { describe, expect, it } from 'vitest'
import type { Peer } from '../../harness/index.ts'
import { parseRegisterValue, parseSetElements } from './clients.ts'
import { toBase64 } from './gateway.ts'
import { findUnreadyReason, isSelfReportedLeader } from './health.ts'
import system from './index.ts'
import { toMemberList } from './membership.ts'

const header = { member_id: '1' }
const options = Object.fromEntries(Object.entries(system.options).map(([name, option]) => [name, option.default]))
const kv = (key: string, value: string) => ({ key: toBase64(key), value: toBase64(value) })

describe("etcd's members", () => {
  const peers: readonly Peer[] = system
    .members(3)
    .map((member, index) => ({ ...member, address: `198.18.0.${index + 10}` }))

  it('all serve clients and have distinct names', () => {
    expect(peers.map(({ name, role, serves }) => [name, role, serves])).toEqual([
      ['n1', 'server', true],
      ['n2', 'server', true],
      ['n3', 'server', true],
    ])
  })

  it('start with the same initial cluster and their own addresses', () => {
    const { argv, dataFolder } = system.spec(peers[1]!, peers, options)
    expect(argv).toContain(
      '--initial-cluster=n1=http://198.18.0.10:2380,n2=http://198.18.0.11:2380,n3=http://198.18.0.12:2380',
    )
    expect(argv).toContain('--name=n2')
    expect(argv).toContain('--snapshot-count=100000')
    expect(argv).toContain('--advertise-client-urls=http://198.18.0.11:2379')
    expect(argv).toContain(`--data-dir=${dataFolder}/etcd`)
  })

  it('get the compaction and backend flags only if those options differ from their defaults', () => {
    const argvWith = (more: Record<string, number>): string =>
      system.spec(peers[0]!, peers, { ...options, ...more }).argv.join(' ')
    expect(argvWith({})).not.toMatch(/compaction|backend/)
    expect(argvWith({ 'compaction-batch': 10, 'commit-ms': 5000 })).toContain(
      '--experimental-compaction-batch-limit=10 --backend-batch-interval=5000ms',
    )
  })
})

describe("etcd's first start", () => {
  it('makes the other members wait for the first one in address order', () => {
    const peers: readonly Peer[] = system
      .members(3)
      .map((member, index) => ({ ...member, address: `198.18.0.${index + 9}` }))
    const scriptOf = (index: number): string => system.spec(peers[index]!, peers, options).argv[2]!
    // Addresses are sorted as strings, so the member at 198.18.0.10 comes before the member at 198.18.0.9.
    expect(scriptOf(1)).toMatch(/fi; exec "\$@"$/)
    for (const index of [0, 2]) {
      expect(scriptOf(index)).toContain('/dev/tcp/198.18.0.10/2380')
      expect(scriptOf(index)).toMatch(/fi; \[ -d \/data\/etcd\/member \] \|\| .*; exec "\$@"$/)
    }
  })
})

describe("etcd's membership", () => {
  const nodes = ['n1', 'n2', 'n3'].map((name, index) => ({
    name,
    address: `198.18.0.${index + 10}`,
  }))
  const member = (ID: string, address: string, name?: string) => ({
    ID,
    peerURLs: [`http://${address}:2380`],
    ...(name === undefined ? {} : { name, clientURLs: [`http://${address}:2379`] }),
  })

  it('lists a member that has not started as pending, matched by its address', () => {
    const listed = [member('7', '198.18.0.10', 'n1'), member('9', '198.18.0.12')]
    expect(toMemberList(listed, nodes)).toEqual({
      members: ['n1'],
      pending: ['n3'],
      identities: { n1: '7', n3: '9' },
    })
  })

  it('starts an added member with the member list from its file', () => {
    const peers: readonly Peer[] = system
      .members(2)
      .map((member, index) => ({ ...member, address: `198.18.0.${index + 10}` }))
    const script = system.spec(peers[1]!, peers, options).argv[2]!
    const file = '/etc/schism/initial-cluster'
    expect(script).toMatch(
      /^if \[ -f \/etc\/schism\/initial-cluster \]; then exec "\$@" --initial-cluster-state=existing/,
    )
    expect(script).toContain(`"--initial-cluster=$(cat ${file})"`)
  })
})

describe("etcd's range responses", () => {
  it('without a key mean a register that was never written', () => {
    expect(parseRegisterValue({})).toBeNull()
  })

  it('with a key are parsed as an integer', () => {
    expect(parseRegisterValue({ kvs: [kv('register/1', '42')] })).toBe(42)
  })

  it('without the requested range are rejected, not read as null', () => {
    expect(() => parseRegisterValue(undefined)).toThrow('lacks the range')
  })

  it.each(['', 'x', '1.5'])('with the non-integer %j are rejected', (text) => {
    expect(() => parseRegisterValue({ kvs: [kv('register/1', text)] })).toThrow('expected an integer')
  })

  it('for a set have one key per element', () => {
    const keys = [kv('set/3', ''), kv('set/14', '')]
    expect(parseSetElements({ kvs: keys })).toEqual([3, 14])
    expect(parseSetElements({})).toEqual([])
  })
})

describe('an etcd member', () => {
  const three = ['1', '2', '3'].map((ID) => ({ ID, clientURLs: [`http://n${ID}`] }))

  it('is the leader when it reports its own ID as the leader', () => {
    expect(isSelfReportedLeader({ header, leader: '1' })).toBe(true)
    expect(isSelfReportedLeader({ header, leader: '2' })).toBe(false)
    // etcd omits fields that are zero. A missing leader and a missing member ID must not count as equal.
    expect(isSelfReportedLeader({ header: {} })).toBe(false)
  })

  it('is ready when it knows a leader and all members', () => {
    expect(findUnreadyReason({ header, leader: '2' }, { members: three }, 3)).toBeUndefined()
  })

  it('is not ready without a leader, with an alarm, or while another member has no client URL yet', () => {
    expect(findUnreadyReason({ header }, { members: three }, 3)).toBe('knows no leader')
    expect(findUnreadyReason({ header, leader: '2', errors: ['NOSPACE'] }, { members: three }, 3)).toBe('NOSPACE')
    const unpublished = [...three.slice(0, 2), { ID: '3' }]
    expect(findUnreadyReason({ header, leader: '2' }, { members: unpublished }, 3)).toBe('knows 2 of 3 members')
  })
})

describe("etcd's claims", () => {
  it('are linearizable by default and weaker for serializable reads', () => {
    expect(system.claims({ reads: 'linearizable' }).register?.model).toBe('linearizable')
    expect(system.claims({ reads: 'serializable' }).register?.model).toBe('ordered-sequential')
  })
})
