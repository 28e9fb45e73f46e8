import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { RegisterSettings } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import { splitIntoParts } from '../../shared/part.ts'
import { toRegisterColumns } from '../../shared/registers/registers.ts'
import { bruteForceLinearizable, restrictToOperations } from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { type ErrorRates, uniqueWriteHistories } from '../../testing/unique.ts'
import { WriteBlocks } from './blocks.ts'
import { decideFailedCas } from './failed-cas.ts'
import { linearizable } from './index.ts'
import { createProblem, createSearch } from './problem.ts'
import { VersionChains } from './version-chains.ts'

const numRuns = propertyRuns(500)

const settings: RegisterSettings = { initial: null, failedCas: 'observe', cas: true }
const check = linearizable(casRegister)

/** Returns the verdict of the block algorithm alone, or undefined if it cannot decide. */
const byBlocks = (history: History): boolean | undefined => {
  const chains = new VersionChains(toRegisterColumns(history, settings), unlimited)
  if (chains.repeats.includes(1)) return undefined
  const undecided = decideFailedCas(chains, new WriteBlocks(chains))
  if (chains.contradictions.size > 0) return false
  return undecided.size > 0 ? undefined : true
}

const bySearch = (history: History): boolean =>
  splitIntoParts(history, casRegister).every(
    (part) => createSearch(createProblem(part, casRegister)).run(1e6) === 'linearizable',
  )

describe('the block algorithm agrees with the search and with brute force', () => {
  const kinds: Record<string, ErrorRates> = {
    'when every outcome is known': { unknown: 0, wrong: 15, reportsFoundValue: true },
    'when many operations are indeterminate': { unknown: 35, wrong: 10, reportsFoundValue: true },
    'when failed compare-and-sets do not report the value they saw': {
      unknown: 15,
      wrong: 10,
      reportsFoundValue: false,
    },
  }
  for (const [kind, odds] of Object.entries(kinds))
    test(kind, async () => {
      const seen = { true: 0, false: 0, undefined: 0 }
      await assertWithCoverage(
        fc.property(uniqueWriteHistories(8, odds), (history) => {
          const linear = bySearch(history)
          const found = byBlocks(history)
          seen[`${found}`]++
          if (found !== undefined) expect(found).toBe(linear)
          const verdict = check(history, unlimited)
          expect(verdict.valid).toBe(linear)
          if (history.length < 14) expect(bruteForceLinearizable(history, casRegister)).toBe(linear)
          if (verdict.valid !== false) return
          for (const { ops } of verdict.anomalies)
            expect(bruteForceLinearizable(restrictToOperations(history, ops), casRegister)).toBe(false)
        }),
        { numRuns },
        () => {
          expect(Math.min(seen.true, seen.false)).toBeGreaterThan(numRuns / 25)
          expect(seen.undefined).toBeLessThan((seen.true + seen.false) / 20)
        },
      )
    })
})
