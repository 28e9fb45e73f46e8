/**
 * Tests the parts of MongoDB's plug-in that need no server: outcomes of errors, promises, members and command lines.
 */
import { describe, expect, test } from 'vitest'
import { DefiniteError, type Peer } from '../../harness/index.ts'
import { classifyCommitError, classifyWriteError } from './errors.ts'
import replicaSet from './mongodb/index.ts'
import { toMemberList } from './mongodb/membership.ts'
import sharded from './mongodb-sharded/index.ts'
import type { SystemOptions } from './nodes.ts'
import { claims } from './options.ts'

const errorOf = (name: string, fields: object = {}): Error => Object.assign(new Error('message'), { name, ...fields })

const defaults: SystemOptions = {
  'write-concern': 'majority',
  'read-concern': 'strongest',
  'read-preference': 'primary',
  'causal-sessions': true,
  failpoints: false,
}

describe('the outcome of an error', () => {
  test.each([
    ['MongoServerSelectionError', {}, 'RSPrimary', true],
    ['MongoServerError', { code: 10107 }, 'RSPrimary', true],
    ['MongoServerError', { code: 13436 }, 'RSPrimary', true],
    ['MongoServerError', { code: 10107 }, 'Mongos', false],
    ['MongoServerError', { code: 10107, writeConcernError: {} }, 'RSPrimary', false],
    ['MongoWriteConcernError', { code: 10107 }, 'RSPrimary', false],
    ['MongoServerError', { code: 189 }, 'RSPrimary', false],
    ['MongoServerError', { code: 11602 }, 'RSPrimary', false],
    ['MongoNetworkError', {}, 'RSPrimary', false],
    ['MongoNetworkError', { cause: { code: 'ECONNRESET' } }, 'RSPrimary', false],
    ['MongoNetworkError', { cause: { code: 'ECONNREFUSED' } }, 'RSPrimary', true],
  ] as const)('of a write, %s %j from %s, is definite: %s', (name, fields, server, isDefinite) => {
    const error = classifyWriteError(errorOf(name, fields), server)
    expect(error instanceof DefiniteError).toBe(isDefinite)
  })

  const [transient, unknown] = ['TransientTransactionError', 'UnknownTransactionCommitResult']
  test.each([
    ['MongoServerError', { code: 251, errorLabels: [transient] }, true],
    ['MongoServerError', { code: 251, errorLabels: [] }, false],
    ['MongoServerError', { errorLabels: [transient, unknown] }, false],
    ['MongoServerError', { errorLabels: [transient], writeConcernError: {} }, false],
    ['MongoServerError', { code: 10107 }, false],
    ['MongoNetworkError', { errorLabels: [transient] }, false],
    ['MongoNetworkError', { cause: { code: 'ECONNREFUSED' } }, false],
    ['MongoServerSelectionError', { errorLabels: [transient] }, false],
  ])('of a commit, %s %j, is definite: %s', (name, fields, isDefinite) => {
    expect(classifyCommitError(errorOf(name, fields)) instanceof DefiniteError).toBe(isDefinite)
  })
})

test.each([
  [{}, 'linearizable', 'causal', 'snapshot-isolation'],
  [{ 'read-preference': 'nearest' }, 'linearizable-writes', 'causal', 'snapshot-isolation'],
  [{ 'causal-sessions': false }, 'linearizable', 'linearizable-writes', 'snapshot-isolation'],
  [{ 'read-concern': 'majority' }, 'linearizable-writes', 'causal', 'read-committed'],
  [{ 'read-concern': 'local' }, 'linearizable-writes', 'linearizable-writes', 'read-uncommitted'],
  [{ 'write-concern': '1' }, 'best-effort', 'best-effort', 'best-effort'],
] as const)('with %j, registers are %s, sessions %s, and transactions %s', (given, ...models) => {
  const { register, session, bank } = claims({ ...defaults, ...given })
  expect([register, session, bank].map((claim) => claim?.model)).toEqual(models)
})

test('a member that is still copying the data is pending', () => {
  const nodes = [1, 2, 3].map((n) => ({ name: `m${n}`, address: `198.18.0.${n}` }))
  const listed = [
    { _id: 0, host: '198.18.0.1:27017' },
    { _id: 12, host: '198.18.0.3:27017', newlyAdded: true },
  ]
  expect(toMemberList(listed, nodes)).toEqual({
    members: ['m1'],
    pending: ['m3'],
    identities: { m1: '0', m3: '12' },
  })
})

test('a server of 4.2 does not get the shutdown parameter, with which it would not start', () => {
  const argvOf = (version: string): string => {
    const node: Peer = { ...replicaSet.members(1)[0]!, address: '198.18.0.1', version }
    return replicaSet.spec(node, [node], defaults).argv.join(' ')
  }
  expect(argvOf('4.2.6')).not.toContain('SignaledShutdown')
  expect(argvOf('6.0.16')).toContain('SignaledShutdown')
})

test('only routers serve clients, and each router knows all config servers', () => {
  const peers = sharded.members(6).map((member) => ({ ...member, address: member.name }))
  const routers = peers.filter(({ serves }) => serves)
  expect(routers.map(({ name }) => name)).toEqual(['r1', 'r2'])
  expect(sharded.spec(routers[0]!, peers, defaults).argv).toContain('--configdb=config/c1:27017,c2:27017,c3:27017')
})
