import { expect, test } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import { buildRunHistory, type Events, observationEvents, phase, read } from '../testing/run-histories.ts'
import { excuseOutages } from './outage.ts'
import { createCrashChecker } from './processes.ts'
import { createProgressChecker } from './progress.ts'

const crashChecker = createCrashChecker({ mayRefuseTornFiles: true })

const judge = (check: Checker, ...parts: readonly Events[]) => {
  const verdict = check(buildRunHistory(phase(0, 'main'), ...parts), unlimited)
  return verdict.valid === 'unknown' ? verdict.code : verdict.valid
}
const outage = (at: number, forS: number) => observationEvents(at, { kind: 'outage', forMs: forS * 1000 })
const loss = (at: number) => observationEvents(at, { kind: 'outage', forMs: 0, isFinal: true })

test('a lack of answers is not a violation if contact with the containers was lost', () => {
  const check = excuseOutages('liveness', createProgressChecker({ withinMs: 1000 }))
  const silence = [read(1), ...[2, 4, 6].map((at) => read(at, { error: 'timeout' }))]
  expect(judge(check, ...silence)).toBe(false)
  expect(judge(check, ...silence, outage(7, 6))).toBe('lost-contact')
  expect(judge(check, read(1), outage(7, 6))).toBe(true)
})

test('an exit is not a crash if Docker was shutting down', () => {
  const check = excuseOutages('exits', crashChecker)
  const exit = observationEvents(10, { kind: 'exit', node: 'n1', exitCode: 0 })
  expect(judge(check, read(1), exit, loss(25))).toBe('lost-contact')
  expect(judge(check, read(1), exit, loss(40))).toBe(false)
  expect(judge(check, read(1), exit, outage(12, 3))).toBe(false)
})

test('a wrong answer stays a violation, unless contact with the containers was lost during the final reads', () => {
  const blameLastRead = excuseOutages('final reads', (history) => {
    const last = [...history.operations()].findLast(({ invoke }) => invoke.f === 'read')!
    return { valid: false, anomalies: [{ type: 'lost', summary: '', ops: [last.invoke.index] }] }
  })
  expect(judge(blameLastRead, read(1), loss(2))).toBe(false)
  expect(judge(blameLastRead, read(1), phase(10, 'final'), loss(11))).toBe(false)
  expect(judge(blameLastRead, outage(5, 3), phase(10, 'final'), read(11))).toBe(false)
  expect(judge(blameLastRead, phase(10, 'final'), read(11), outage(20, 8))).toBe('lost-contact')
})
