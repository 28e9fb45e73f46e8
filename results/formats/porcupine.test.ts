/** Porcupine's recorded histories must get the same verdicts as in Porcupine. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import casRegister, { configure } from '../../checkers/models/cas-register.ts'
import kv from '../../checkers/models/kv.ts'
import { linearizable } from '../../checkers/strong-consistency/linearizable/index.ts'
import { sequential } from '../../checkers/strong-consistency/sequential/index.ts'
import { restrictToOperations } from '../../checkers/testing/histories.ts'
import { requireAnomalies } from '../../checkers/testing/verdicts.ts'
import { readHistory } from './read.ts'

const folder = join(import.meta.dirname, '../../corpus/histories/porcupine')
const verdicts = readFileSync(join(folder, 'verdicts-etcd.tsv'), 'utf8')
  .trim()
  .split('\n')
  .slice(1)
  .map((row) => row.split('\t'))

/** Rechecks only the operations of the proof. */
const again = (history: History, verdict: Verdict, check: ReturnType<typeof linearizable>) =>
  check(restrictToOperations(history, requireAnomalies(verdict)[0].ops), unlimited).valid

describe('a Jepsen run against etcd', () => {
  const check = linearizable(casRegister)
  const dropping = linearizable(configure({ failedCas: 'drop' }))

  test('has a recorded verdict in each of the 60 samples', () => expect(verdicts.length).toBe(60))

  test('is found sequential without trying all subsets of its timed-out operations', () => {
    const { history } = readHistory(join(folder, 'jepsen-etcd', 'etcd_000.log'))
    const { valid, stats } = sequential(casRegister)(history, unlimited)
    expect(valid).toBe(true)
    expect(stats?.configurations).toBeLessThan(2000)
  })

  for (const [file, expected] of verdicts)
    test(`${file} is judged ${expected}, whether or not failed compare-and-sets count`, () => {
      const { history, format } = readHistory(join(folder, 'jepsen-etcd', file!))
      expect(format).toBe('porcupine-etcd')
      const verdict = check(history, unlimited)
      expect(verdict.valid).toBe(expected === 'valid')
      expect(dropping(history, unlimited).valid).toBe(expected === 'valid')
      if (verdict.valid === false) expect(again(history, verdict, check)).toBe(false)
    })
})

describe('a key-value history', () => {
  const check = linearizable(kv)
  for (const file of readdirSync(join(folder, 'kv')))
    test(`${file} gets the verdict that its file name states`, () => {
      const { history } = readHistory(join(folder, 'kv', file))
      const verdict = check(history, unlimited)
      expect(verdict.valid).toBe(file.includes('ok'))
      if (verdict.valid === false) expect(again(history, verdict, check)).toBe(false)
    })
})
