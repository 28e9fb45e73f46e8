import { expect, test } from 'vitest'
import { UsageError } from '../../base/errors.ts'
import type { System } from '../../plugin/system.ts'
import { chooseImage, formatVersions, listSystemVersions, parsePerNode, readVersions } from './versions.ts'

const members = ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true }))
const system = {
  image: { packages: ['kv'] },
  version: '3.4.23',
  versions: {
    '3.10.1': { packages: ['kv'], release: 'trixie' },
    '3.5.16': { packages: ['kv'], release: 'sid' },
    '3.5.4': { conda: ['kv=3.5.4'] },
  },
  sizes: { default: 3 },
  members: () => members,
} as unknown as System

const read = (asked?: string): string => formatVersions(members, readVersions(system, members, asked))

test('versions are sorted numerically', () => {
  expect(listSystemVersions(system)).toEqual(['3.4.23', '3.5.4', '3.5.16', '3.10.1'])
})

test.each([
  [undefined, '3.4.23'],
  ['3.5.4', '3.5.4'],
  ['3.5', '3.5.16'],
  ['n2=3.5', 'n1=3.4.23,n2=3.5.16,n3=3.4.23'],
  ['3.10,n1=3.5.4', 'n1=3.5.4,n2=3.10.1,n3=3.10.1'],
  ['n1=3.5,n2=3.5.16,n3=3.5', '3.5.16'],
])('--version %s resolves to %s', (asked, meant) => {
  expect(read(asked)).toBe(meant)
  expect(read(meant)).toBe(meant)
})

test.each([
  ['3.6', '--version 3.6: unknown; known: 3.4.23, 3.5.4, 3.5.16, 3.10.1'],
  ['3.5,3.10', '3.5,3.10: expected one value for all nodes, or NODE=VALUE'],
  ['n1=3.5,n1=3.10', 'n1=3.5,n1=3.10: expected one value for n1'],
  ['n1=', 'n1=: expected one value for n1'],
  ['n4=3.5', 'n4=3.5: no node is called n4; nodes: n1, n2, n3'],
])('--version %s is rejected', (asked, message) => {
  expect(() => read(asked)).toThrow(new UsageError(message))
})

test('each version has its own image, which the user can override', () => {
  const [n1] = members as [(typeof members)[0]]
  expect(chooseImage(system, n1, '3.5.4', undefined)).toEqual({ conda: ['kv=3.5.4'] })
  expect(chooseImage(system, n1, '3.4.23', undefined)).toBe(system.image)
  expect(chooseImage(system, n1, '3.4.23', 'own/kv:1')).toEqual({ reference: 'own/kv:1' })
})

test('an image can be given for a single node', () => {
  const imageOf = parsePerNode('n3=own/kv:1', members)
  expect(members.map(({ name }) => imageOf(name))).toEqual([undefined, undefined, 'own/kv:1'])
  expect(() => parsePerNode('n4=own/kv:1', members)).toThrow('no node is called n4')
})
