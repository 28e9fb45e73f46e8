import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { ExcuseName } from '../core/excuses.ts'
import { testExcuse } from '../testing/excuses.ts'
import { buildRunHistory, observationEvents } from '../testing/run-histories.ts'
import { excuseRefusedSyscalls } from './differences.ts'
import { countLeftOut } from './left-out.ts'
import { createCrashChecker } from './processes.ts'

const check = countLeftOut(excuseRefusedSyscalls(createCrashChecker({ mayRefuseTornFiles: false })))
const leftOut = (excuse: ExcuseName) => observationEvents(1, { kind: 'left-out', excuse, parts: ['a', 'b'] })
const crash = observationEvents(5, { kind: 'exit', node: 'n1', exitCode: 1, upMs: 5000 })
const judgeCrash = (excuse: ExcuseName) => () => check(buildRunHistory(leftOut(excuse), crash), unlimited).valid

test('a verdict counts the parts that its run has left out', () => {
  expect(check(buildRunHistory(leftOut('left-out-file')), unlimited)).toMatchObject({
    valid: true,
    excuses: [{ name: 'left-out-file', count: 2, detail: 'a' }],
  })
})

testExcuse('left-out-service', 'a server that crashes without that service', judgeCrash('left-out-service'))
testExcuse('left-out-setting', 'a server that crashes without that setting', judgeCrash('left-out-setting'))
testExcuse('left-out-file', 'a program that crashes without that file', judgeCrash('left-out-file'))
testExcuse('lenient-call', 'a server that crashes after such a call', judgeCrash('lenient-call'))
testExcuse('skipped-keepalive', 'a server that crashes at that reset', judgeCrash('skipped-keepalive'))
