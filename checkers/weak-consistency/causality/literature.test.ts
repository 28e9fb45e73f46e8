import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { type CheckerWithOracle, type LevelName, weakLevels } from '../../testing/levels.ts'
import { requireAnomalies } from '../../testing/verdicts.ts'

/**
 * Builds a history from one string per session. `x=1` writes, `x:1` reads, and `x:-` reads the initial value. The
 * sessions run one after another, which is harmless because these levels ignore real time.
 */
const sessions = (...text: readonly string[]): History =>
  parseHistoryLines(
    ...text.flatMap((session, process) =>
      session.split(' ').flatMap((op) => {
        const [, key, kind, value] = /^(\w+)([=:])(\d+|-)$/.exec(op)!
        const f = kind === '=' ? 'write' : 'read'
        const seen = value === '-' ? 'null' : value
        return [
          `${process} invoke ${f}@${key} ${kind === '=' ? seen : ''}`.trimEnd(),
          `${process} ok ${f}@${key} ${seen}`,
        ]
      }),
    ),
  )

interface Example {
  readonly history: History
  readonly holds: readonly LevelName[]
  /** For each level that the history violates: the expected anomaly type, and the number of operations in the proof. */
  readonly violates: Partial<Record<LevelName, readonly [type: string, operations: number]>>
}

const bouajjani = 'Bouajjani et al. 2017, figure 3'
const tanenbaum = 'Tanenbaum and van Steen, Distributed Systems'

const examples: Record<string, Example> = {
  [`${bouajjani}: a history where two sessions each read the write of the other`]: {
    history: sessions('x=1 x:2', 'x=2 x:1'),
    holds: ['causal', 'causal-memory', 'pram', 'read-your-writes', 'consistent-prefix'],
    violates: { 'causal-convergence': ['cyclic-cf', 4] },
  },
  [`${bouajjani}: a history where a session must reorder a write that it had missed`]: {
    history: sessions('z=1 x=1 y=1', 'x=2 z:- y:1 x:2'),
    holds: ['causal', 'causal-convergence', 'read-your-writes', 'monotonic-writes'],
    violates: { 'causal-memory': ['write-hb-init-read', 7], pram: ['pram', 7] },
  },
  [`${bouajjani}: a history where a session alternates between two writes`]: {
    history: sessions('x=1', 'x=2 x:1 x:2'),
    holds: ['causal', 'read-your-writes', 'monotonic-reads', 'writes-follow-reads'],
    violates: {
      'causal-memory': ['cyclic-hb', 4],
      'causal-convergence': ['cyclic-cf', 4],
      pram: ['pram', 4],
    },
  },
  [`${tanenbaum}: a history where two readers see concurrent writes in different orders`]: {
    history: sessions('x=1 x=3', 'x:1 x=2', 'x:1 x:3 x:2', 'x:1 x:2 x:3'),
    holds: ['causal', 'causal-memory', 'pram', 'monotonic-reads', 'writes-follow-reads'],
    violates: { 'causal-convergence': ['cyclic-cf', 6] },
  },
  [`${tanenbaum}: a history where a reader sees dependent writes in reverse`]: {
    history: sessions('x=1', 'x:1 x=2', 'x:2 x:1', 'x:1 x:2'),
    holds: ['pram', 'read-your-writes', 'monotonic-reads', 'monotonic-writes'],
    violates: {
      causal: ['write-co-read', 5],
      'causal-convergence': ['write-co-read', 5],
      'causal-memory': ['write-co-read', 5],
      'writes-follow-reads': ['writes-follow-reads', 5],
    },
  },
  'load buffering (Alglave et al. 2014), where each session reads what the other writes later,': {
    history: sessions('x:1 y=1', 'y:1 x=1'),
    holds: ['pram', 'monotonic-writes', 'consistent-prefix'],
    violates: { causal: ['cyclic-co', 4], 'writes-follow-reads': ['writes-follow-reads', 4] },
  },
  'message passing (Alglave et al. 2014), where a reader sees the flag but not the message,': {
    history: sessions('m=1 f=1', 'f:1 m:-'),
    holds: ['read-your-writes', 'monotonic-reads', 'writes-follow-reads'],
    violates: {
      causal: ['write-co-init-read', 4],
      'monotonic-writes': ['monotonic-writes', 4],
      pram: ['pram', 4],
      'consistent-prefix': ['consistent-prefix', 4],
    },
  },
  'Terry et al. 1994: a session that changes its password and then reads the old one': {
    history: sessions('p=1 p=2 p:1'),
    holds: ['monotonic-reads', 'monotonic-writes', 'writes-follow-reads', 'consistent-prefix'],
    violates: {
      'read-your-writes': ['read-your-writes', 3],
      causal: ['write-co-read', 3],
      pram: ['pram', 3],
    },
  },
  'Terry et al. 1994: a session that reads a message and then finds it missing': {
    history: sessions('m=1', 'm:1 m:-'),
    holds: ['read-your-writes'],
    violates: {
      'monotonic-reads': ['non-monotonic-read', 3],
      'monotonic-writes': ['non-monotonic-read', 3],
      'writes-follow-reads': ['non-monotonic-read', 3],
      causal: ['write-co-init-read', 3],
    },
  },
  'Terry et al. 1994: a reader that sees two versions of a library in reverse order': {
    history: sessions('l=1 l=2', 'l:2 l:1'),
    holds: ['read-your-writes', 'monotonic-reads', 'writes-follow-reads'],
    violates: { 'monotonic-writes': ['monotonic-writes', 4], causal: ['write-co-read', 4] },
  },
  'Terry et al. 1994: a reader that sees a reply but not the original post': {
    history: sessions('q=1', 'q:1 a=1', 'a:1 q:-'),
    holds: ['pram', 'monotonic-writes', 'monotonic-reads', 'read-your-writes'],
    violates: {
      'writes-follow-reads': ['writes-follow-reads', 5],
      causal: ['write-co-init-read', 5],
    },
  },
  'a read of a value that was never written': {
    history: sessions('x=1', 'x:7'),
    holds: [],
    violates: Object.fromEntries(Object.keys(weakLevels).map((name) => [name, ['thin-air-read', 1] as const])),
  },
}

for (const [source, { history, holds, violates }] of Object.entries(examples))
  describe(source, () => {
    for (const name of holds)
      test(`satisfies ${name}`, () => {
        const { plugin, holds: truth }: CheckerWithOracle = weakLevels[name]
        expect(plugin.check(history, unlimited)).toMatchObject({ valid: true })
        expect(truth(history)).toBe(true)
      })

    for (const [name, [type, operations]] of Object.entries(violates))
      test(`violates ${name}`, () => {
        const { plugin, holds: truth }: CheckerWithOracle = weakLevels[name as LevelName]
        const [anomaly] = requireAnomalies(plugin.check(history, unlimited))
        expect([anomaly.type, anomaly.ops.length]).toEqual([type, operations])
        expect(truth(restrictToOperations(history, anomaly.ops))).toBe(false)
      })
  })
