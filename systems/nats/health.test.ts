import { describe, expect, it } from 'vitest'
import { findClusterUnreadyReason, findStreamUnreadyReason, leadsStream, type ServerReport } from './health.ts'

/** Builds a server's report about the cluster and, optionally, the stream. */
const buildReport = (
  name: string,
  meta: string | undefined,
  stream?: {
    readonly leader?: string
    readonly current?: readonly string[]
    readonly last?: number
  },
): ServerReport => {
  const others = ['n1', 'n2', 'n3'].filter((other) => other !== name)
  const replicas = others.map((other) => ({
    name: other,
    current: stream?.current?.includes(other) ?? true,
  }))
  // `cluster.name` is the cluster's name, which is easy to mistake for the server's.
  const cluster = { name: 'schism', replicas, ...(stream?.leader && { leader: stream.leader }) }
  const messages = stream?.last === undefined ? {} : { state: { last_seq: stream.last } }
  return {
    name,
    state: {
      meta_cluster: { cluster_size: 3, ...(meta && { leader: meta }) },
      account_details: stream ? [{ stream_detail: [{ name: 'schism', cluster, ...messages }] }] : [],
    },
  }
}

describe('a NATS cluster', () => {
  it('is ready when all servers report the same leader', () => {
    expect(findClusterUnreadyReason(['n1', 'n2', 'n3'].map((name) => buildReport(name, 'n3')))).toBeUndefined()
  })

  it('is ready even if it reports a wrong size, once the stream exists', () => {
    expect(findClusterUnreadyReason(['n1', 'n2'].map((name) => buildReport(name, 'n1', {})))).toBeUndefined()
  })

  it.each([
    [[buildReport('n1', 'n3'), buildReport('n2', undefined), buildReport('n3', 'n3')], 'n2 knows no leader'],
    [[buildReport('n1', 'n3'), buildReport('n2', 'n3'), buildReport('n3', 'n2')], 'n3 and n1 name different leaders'],
    [[buildReport('n1', 'n3'), buildReport('n2', 'n3')], 'n1 knows 3 of 2 servers'],
  ])('is not ready: $1', (states, reason) => {
    expect(findClusterUnreadyReason(states)).toContain(reason)
  })
})

describe('a stream', () => {
  const views = (...leaders: readonly (string | undefined)[]): ServerReport[] =>
    leaders.map((leader, n) => buildReport(`n${n + 1}`, 'n1', leader === undefined ? {} : { leader }))

  it('is ready when a majority agrees on a leader whose replicas are up to date', () => {
    expect(findStreamUnreadyReason(views('n2', 'n2', 'n2'))).toBeUndefined()
    expect(findStreamUnreadyReason([...views('n2', 'n2', 'n2'), buildReport('n4', 'n1')])).toBeUndefined()
    expect(findStreamUnreadyReason(views('n2', 'n2', 'n3'))).toBeUndefined()
  })

  it('is ready if a replica that the leader does not hear follows it and has all messages', () => {
    const findReason = (unheard: { readonly leader?: string; readonly last: number }) =>
      findStreamUnreadyReason([
        buildReport('n1', 'n1', unheard),
        buildReport('n2', 'n1', { leader: 'n2', current: ['n3'], last: 7 }),
        buildReport('n3', 'n1', { leader: 'n2', last: 7 }),
      ])
    expect(findReason({ leader: 'n2', last: 7 })).toBeUndefined()
    expect(findReason({ leader: 'n2', last: 6 })).toContain('1 of 2 replicas')
    expect(findReason({ last: 7 })).toContain('1 of 2 replicas')
  })

  it('is neither ready nor led by a server that is outside its Raft group', () => {
    const stream = { name: 'schism', cluster: { leader: 'n1' } }
    const detached = { name: 'n1', state: { account_details: [{ stream_detail: [stream] }] } }
    const states = [detached, ...views('n2', 'n2', 'n2').slice(1)]
    expect(findStreamUnreadyReason(states)).toMatch(/^n1 .* has not joined its Raft group/)
    expect(states.map(leadsStream)).toEqual([false, true, false])
  })

  it.each([
    [[buildReport('n1', 'n1'), buildReport('n2', 'n1')], '0 of 3 servers have the stream'],
    [views(undefined, 'n3', 'n2'), 'no leader of the stream: n1 names nobody, n2 names n3'],
    [views('n3', 'n3', 'n1'), 'no leader of the stream: n1 names n3'],
    [views('n1', 'n3', 'n2'), 'no leader of the stream: n1 names n1, n2 names n3'],
    [
      [...views('n2'), buildReport('n2', 'n1', { leader: 'n2', current: ['n3'] }), views('n2', 'n2', 'n2')[2]!],
      'n2 finds 1 of 2 replicas up to date',
    ],
  ])('is not ready: $1', (states, reason) => {
    expect(findStreamUnreadyReason(states)).toContain(reason)
  })
})
