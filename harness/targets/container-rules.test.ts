import { expect, test } from 'vitest'
import type { NodeSpec } from '../plugin/container.ts'
import type { System } from '../plugin/system.ts'
import { withContainerRules } from './container-rules.ts'

const peer = { name: 'n1', role: 'server', serves: true, address: '127.0.0.1' }

const describeSystem = (name: string, spec: NodeSpec): System =>
  withContainerRules('own.ts', {
    members: () => [{ ...peer, name }],
    spec: () => spec,
  } as unknown as System)

test('a system file cannot give a node a name that is a path', () => {
  expect(() => describeSystem('../n1', { argv: [] }).members(1)).toThrow('own.ts: found the name "../n1"')
  expect(describeSystem('db_0.a-1', { argv: [] }).members(1)).toHaveLength(1)
})

test('a system file cannot give a volume a name that is a path', () => {
  const settings = { volumes: [{ name: 'v/../..', to: '/v' }] }
  expect(() => describeSystem('n1', { argv: [], settings }).spec(peer, [peer], {})).toThrow(
    'own.ts: n1: volumes: found the name "v/../.."',
  )
})
