import { expect, it } from 'vitest'
import { parseMemberList } from './membership.ts'

it('lists a joining node as pending, even if Galera already lists it as a member', () => {
  expect(parseMemberList('g1=0a-1,g2=0b-2', 'g2,g4')).toEqual({
    members: ['g1'],
    pending: ['g2', 'g4'],
    identities: { g1: '0a-1', g2: '0b-2' },
  })
  expect(parseMemberList('', '')).toEqual({ members: [], pending: [], identities: {} })
})
