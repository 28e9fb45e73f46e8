import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type LockClaim, type LockEffects, type LockOwner, LockTable, type Mode } from './lock-table.ts'

const older: LockOwner = { name: 'older', began: 1 }
const middle: LockOwner = { name: 'middle', began: 2 }
const younger: LockOwner = { name: 'younger', began: 3 }
const claim = (owner: LockOwner, lock: string, mode: Mode): LockClaim => ({ owner, lock, mode })
const names = ({ granted }: LockEffects): readonly string[] => granted.map(({ owner }) => owner.name)

describe('wound-wait', () => {
  test('an older transaction wounds a younger one, which loses all its locks', () => {
    const table = new LockTable()
    table.claim(claim(younger, 'x', 'X'))
    table.claim(claim(younger, 'y', 'X'))
    const turn = table.claim(claim(older, 'x', 'S'))
    expect([names(turn), turn.wounded]).toEqual([['older'], ['younger']])
    expect(table.holds('younger', 'y', 'S')).toBe(false)
  })

  test('a younger transaction waits until the older one has ended', () => {
    const table = new LockTable()
    table.claim(claim(older, 'x', 'S'))
    expect(table.claim(claim(younger, 'x', 'X'))).toEqual({
      granted: [],
      wounded: [],
      prepared: [],
    })
    expect(names(table.release('older'))).toEqual(['younger'])
  })

  test('a prepared transaction is reported instead of wounded', () => {
    const table = new LockTable()
    table.claim(claim(younger, 'x', 'X'))
    table.pin('younger')
    expect(table.claim(claim(older, 'x', 'X'))).toEqual({
      granted: [],
      wounded: [],
      prepared: ['younger'],
    })
    expect(names(table.release('younger'))).toEqual(['older'])
  })

  test('a lock request waits behind an older waiting request that conflicts with it', () => {
    const table = new LockTable()
    table.claim(claim(older, 'x', 'S'))
    table.claim(claim(middle, 'x', 'X'))
    expect(names(table.claim(claim(younger, 'x', 'S')))).toEqual([])
    expect(names(table.release('older'))).toEqual(['middle'])
    expect(names(table.release('middle'))).toEqual(['younger'])
  })
})

describe('intention locks', () => {
  test('a transaction that scans a partition and inserts a row lets others read rows, but not write them', () => {
    const table = new LockTable()
    table.claim(claim(older, 'p', 'S'))
    table.claim(claim(older, 'p', 'IX'))
    expect(table.holds('older', 'p', 'SIX')).toBe(true)
    expect(names(table.claim(claim(middle, 'p', 'IS')))).toEqual(['middle'])
    expect(names(table.claim(claim(younger, 'p', 'IX')))).toEqual([])
  })

  test('two transactions can insert rows concurrently into a partition that is not being scanned', () => {
    const table = new LockTable()
    table.claim(claim(older, 'p', 'IX'))
    expect(names(table.claim(claim(younger, 'p', 'IX')))).toEqual(['younger'])
  })
})

test('claimNow takes no lock if one of the claims conflicts', () => {
  const table = new LockTable()
  table.claim(claim(younger, 'y', 'S'))
  expect(table.claimNow([claim(older, 'x', 'X'), claim(older, 'y', 'X')])).toBe(false)
  expect(table.holds('older', 'x', 'X')).toBe(false)
  expect(table.claimNow([claim(older, 'x', 'X'), claim(older, 'y', 'S')])).toBe(true)
  expect(names(table.release('younger', 'y'))).toEqual([])
  expect(table.holds('older', 'y', 'S')).toBe(true)
})

/** The test's model: which modes are compatible, and which transactions hold or wait for which locks. */
class Oracle {
  readonly held = new Map<string, LockClaim[]>()
  readonly wanted = new Map<string, LockClaim[]>()
  readonly pinned = new Set<string>()

  compatible(one: LockClaim, other: LockClaim): boolean {
    const may = new Set(['IS IS', 'IS IX', 'IS S', 'IS SIX', 'IX IX', 'S S', 'IX IS', 'S IS', 'SIX IS'])
    return one.owner.name === other.owner.name || may.has(`${one.mode} ${other.mode}`)
  }
}

const owners: readonly LockOwner[] = [1, 2, 3, 4].map((began) => ({ name: `t${began}`, began }))
const modes: readonly Mode[] = ['IS', 'IX', 'S', 'X']

type Step =
  | { readonly kind: 'claim'; readonly claim: LockClaim }
  | { readonly kind: 'pin'; readonly owner: string }
  | { readonly kind: 'release'; readonly owner: string }

const steps = fc.array(
  fc.oneof(
    fc
      .record({
        owner: fc.constantFrom(...owners),
        lock: fc.constantFrom('x', 'y'),
        mode: fc.constantFrom(...modes),
      })
      .map((claim): Step => ({ kind: 'claim', claim })),
    fc
      .record({
        kind: fc.constantFrom<'pin' | 'release'>('pin', 'release'),
        owner: fc.constantFrom(...owners),
      })
      .map(({ kind, owner }): Step => ({ kind, owner: owner.name })),
  ),
  { maxLength: 40 },
)

/** Runs the steps as a node would: a waiting transaction makes no other claim and is not pinned. */
const runSteps = (stepList: readonly Step[], check: (oracle: Oracle, table: LockTable) => void): void => {
  const table = new LockTable()
  const oracle = new Oracle()
  const over = (name: string): void => {
    oracle.held.delete(name)
    oracle.wanted.delete(name)
    oracle.pinned.delete(name)
  }
  const heed = ({ granted, wounded }: LockEffects): void => {
    for (const name of wounded) over(name)
    for (const one of granted) {
      const { name } = one.owner
      const others = (oracle.held.get(name) ?? []).filter(({ lock }) => lock !== one.lock)
      oracle.held.set(name, [...others, one])
      oracle.wanted.delete(name)
    }
  }
  for (const step of stepList) {
    const name = step.kind === 'claim' ? step.claim.owner.name : step.owner
    if (step.kind === 'release') {
      over(name)
      heed(table.release(name))
    } else if (!oracle.wanted.has(name) && !oracle.pinned.has(name)) {
      if (step.kind === 'pin') {
        oracle.pinned.add(name)
        table.pin(name)
      } else {
        oracle.wanted.set(name, [step.claim])
        heed(table.claim(step.claim))
      }
    }
    check(oracle, table)
  }
}

describe('after any sequence of claims and releases', () => {
  test('all locks that are held are compatible', async () => {
    await fc.assert(
      fc.property(steps, (stepList) =>
        runSteps(stepList, (oracle, table) => {
          const held = [...oracle.held.values()].flat()
          for (const one of held) {
            expect(table.holds(one.owner.name, one.lock, one.mode)).toBe(true)
            for (const other of held) if (one.lock === other.lock) expect(oracle.compatible(one, other)).toBe(true)
          }
        }),
      ),
    )
  })

  test('a transaction waits only for older or prepared ones, so there is no deadlock', async () => {
    await fc.assert(
      fc.property(steps, (stepList) =>
        runSteps(stepList, (oracle) => {
          const held = [...oracle.held.values()].flat()
          const waiting = [...oracle.wanted.values()].flat()
          for (const one of waiting) {
            const blockers = [...held, ...waiting]
              .filter(({ lock }) => lock === one.lock)
              .filter((other) => !oracle.compatible(other, upgraded(one, held)))
            const reasons = blockers.filter(
              ({ owner }) => owner.began < one.owner.began || oracle.pinned.has(owner.name),
            )
            expect(reasons.length).toBeGreaterThan(0)
            const unpinned = held.filter((other) => blockers.includes(other))
            for (const { owner } of unpinned)
              expect(owner.began < one.owner.began || oracle.pinned.has(owner.name)).toBe(true)
          }
        }),
      ),
    )
  })
})

/** Returns the claim in the mode that results from combining it with the lock that its owner already holds. */
const upgraded = (one: LockClaim, held: readonly LockClaim[]): LockClaim => {
  const own = held.find(({ owner, lock }) => owner.name === one.owner.name && lock === one.lock)
  if (own === undefined || own.mode === one.mode) return one
  const pair = [own.mode, one.mode].sort().join()
  const sum: Readonly<Record<string, Mode>> = {
    'IS,IX': 'IX',
    'IS,S': 'S',
    'IS,SIX': 'SIX',
    'IX,S': 'SIX',
    'IX,SIX': 'SIX',
    'S,SIX': 'SIX',
  }
  return { ...one, mode: sum[pair] ?? 'X' }
}
