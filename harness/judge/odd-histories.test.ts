/** Whatever values a well-formed history holds, checkers give a verdict, and it can be reported and converted. */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Checker, Limits } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { malformedResponseChecker } from '../../checkers/run/answers.ts'
import { createCrashChecker } from '../../checkers/run/processes.ts'
import { createRecoveryChecker } from '../../checkers/run/recovery.ts'
import { readEpisodes } from '../../checkers/shared/fault-events.ts'
import { parseHistoryLines } from '../../checkers/testing/histories.ts'
import { edgeCaseEdits, inheritedNames, type JsonEdit, withEdits } from '../../checkers/testing/odd-values.ts'
import { assertWithCoverage, propertyRuns } from '../../checkers/testing/runs.ts'
import { FormatError, readHistoryFrom } from '../../results/formats/read.ts'
import { historyWriters } from '../../results/formats/write.ts'
import { UsageError } from '../base/errors.ts'
import { historyWithAllNemesisEvents, loadAllCheckers, sampleHistories } from '../testing/sample-histories.ts'
import { inferModel } from './infer-model.ts'
import { makeVerdictRecord } from './record.ts'
import { reportForeignHistory } from './report.ts'

const crashChecker = createCrashChecker({ mayRefuseTornFiles: true })
const recoveryChecker = createRecoveryChecker({ isVirtualTime: false })

const checkers = await loadAllCheckers()

/** Limits that end a long search after the same number of steps on every machine. */
const fewSteps = (): Limits => {
  let polls = 0
  return { exceeded: () => (++polls > 300 ? 'too many steps' : undefined) }
}

const read = (events: unknown): History => {
  const text = (events as readonly unknown[]).map((event) => `${JSON.stringify(event)}\n`).join('')
  return readHistoryFrom(text, 'h').history
}

/** The result of `work`; undefined if it refuses its input. */
const unlessRefused = <T>(work: () => T): T | undefined => {
  try {
    return work()
  } catch (error) {
    if (error instanceof FormatError || error instanceof UsageError) return undefined
    throw error
  }
}

/** Edits of these fields would only make the reader refuse the history. */
const isStructural = (key: string): boolean => ['index', 'time', 'type', 'process'].includes(key)

/** Does what `schism check` and `schism convert` do. @returns whether the edited history was well-formed */
const judge = (
  events: readonly unknown[],
  edits: readonly JsonEdit[],
  chosen: readonly (readonly [string, Checker])[],
): boolean => {
  const history = unlessRefused(() => read(withEdits(events, edits, isStructural)))
  if (history === undefined) return false
  unlessRefused(() => inferModel('h', history))
  for (const write of Object.values(historyWriters)) unlessRefused(() => [...write(history)])
  const verdicts = chosen.map(([name, check]) => [name, check(history, fewSteps())] as const)
  reportForeignHistory(makeVerdictRecord('h', Object.fromEntries(verdicts)), history)
  return true
}

test('checkers still give a verdict after fields of a history are replaced by unexpected values', async () => {
  let judged = 0
  const samples = fc.noBias(fc.constantFrom(...sampleHistories.values()))
  const some = fc.noBias(fc.shuffledSubarray([...checkers], { minLength: checkers.size }))
  await assertWithCoverage(
    fc.property(samples, edgeCaseEdits(), some, (events, edits, shuffled) => {
      const history = read(events)
      const chosen: (readonly [string, Checker])[] = []
      for (const entry of shuffled)
        if (chosen.length < 4 && entry[1](history, fewSteps()).valid !== 'unknown') chosen.push(entry)
      if (judge(events, edits, chosen)) judged++
    }),
    { numRuns: propertyRuns(20) },
    () => expect(judged).toBeGreaterThan(0),
  )
})

test('a history with malformed nemesis records still gets a verdict', async () => {
  const own = ['stats', 'progress', 'election-safety'].map((name) => [name, checkers.get(name)!] as const)
  const chosen = [
    ...own,
    ...Object.entries({
      answers: malformedResponseChecker,
      processes: crashChecker,
      recovery: recoveryChecker,
    }),
  ]
  await fc.assert(
    fc.property(edgeCaseEdits(), (edits) => void judge(historyWithAllNemesisEvents, edits, chosen)),
    { numRuns: propertyRuns(20) },
  )
})

/** `historyWithAllNemesisEvents`, with some fields overridden in the records of one kind or phase. */
const withFields = (name: string, fields: object): History =>
  read(
    historyWithAllNemesisEvents.map((event) => {
      const { value } = Object(event)
      const isMeant = (value?.kind ?? value?.phase) === name
      return isMeant ? { ...Object(event), value: { ...value, ...fields } } : event
    }),
  )

test.each([null, { n1: null }])('a probe record whose nodes field is %j does not count as a recovery', (nodes) => {
  const verdict = recoveryChecker(withFields('probe', { nodes }), fewSteps())
  expect(verdict).toMatchObject({ valid: 'unknown', code: 'not-recovered' })
})

test('fault targets that are not a list are read as empty', () => {
  expect(readEpisodes(withFields('injected', { targets: null }))[0]!.targets).toEqual([])
})

test.each([['null'], ['{"toString":1}'], ['[[{"toString":1},1,1]]'], ['[["r",{"toString":1},[{"toString":1}]]]']])(
  'every checker gives a verdict on the value %s',
  (value) => {
    for (const f of ['txn', 'command', 'read', 'write']) {
      const events = [...parseHistoryLines(`0 invoke ${f} ${value}`, `0 ok ${f} ${value}`)]
      expect(judge(events, [], [...checkers])).toBe(true)
    }
  },
)

test.each(inheritedNames)('an operation or micro-operation named %s is not mistaken for a known one', (name) => {
  const validityOf = (checker: string, f: string, value: string) => {
    const operations = [`0 invoke ${f} ${value}`, `0 ok ${f} ${value}`]
    return checkers.get(checker)!(parseHistoryLines(...operations), fewSteps()).valid
  }
  for (const checker of ['linearizable', 'sequential']) expect(validityOf(checker, name, '1')).toBe('unknown')
  for (const checker of ['rw-register', 'linearizable of multi-register'])
    expect(validityOf(checker, 'txn', `[["${name}",1,1]]`)).toBe('unknown')
})

test('a write of a huge size is judged within few steps', () => {
  const write = `write {"record":1,"size":${2 ** 50},"offset":0}`
  const history = parseHistoryLines(`0 invoke ${write}`, `0 ok ${write}`, '0 invoke read', '0 ok read [1,1]')
  expect(checkers.get('file-contents')!(history, fewSteps())).toMatchObject({
    anomalies: [{ type: 'lost', summary: expect.stringContaining('nothing in cell 2') }],
  })
})
