import { expect, test } from 'vitest'
import { parseStatus } from './health.ts'
import system from './index.ts'
import type { GroupOptions } from './options.ts'

const self = (state: string, role = 'PRIMARY') => [state, role, '1']
const other = (state: string) => [state, 'SECONDARY', '0']

test('an isolated primary still calls itself primary, but has no majority', () => {
  expect(parseStatus([self('ONLINE'), other('UNREACHABLE'), other('UNREACHABLE')])).toEqual({
    state: 'ONLINE',
    isPrimary: true,
    hasMajority: false,
  })
  expect(parseStatus([self('ONLINE'), other('ONLINE'), other('UNREACHABLE')]).hasMajority).toBe(true)
})

test('a node outside the group has no majority, although it is the only member that it lists', () => {
  for (const members of [[self('ERROR')], [self('OFFLINE', '')], []])
    expect(parseStatus(members)).toMatchObject({ isPrimary: false, hasMajority: false })
})

test.each([
  ['single', 'before', 'serializable', 'linearizable', 'serializable'],
  ['single', 'before-on-primary-failover', 'repeatable-read', 'linearizable-writes', 'repeatable-read'],
  ['multi', 'after', 'serializable', 'linearizable-writes', 'read-committed'],
  ['multi', 'before-and-after', 'read-committed', 'linearizable', 'read-committed'],
])(
  '%s mode with %s and %s promises %s registers and %s transactions',
  (mode, consistency, isolation, register, bank) => {
    const claims = system.claims({ mode, consistency, isolation } as GroupOptions)
    expect([claims.register?.model, claims.bank?.model]).toEqual([register, bank])
  },
)
