/** Tests reports of runs whose files are well-formed but have unusual content. */
import { expect, test } from 'vitest'
import { inheritedNames } from '../../checkers/testing/odd-values.ts'
import { nodeLogs } from './node-logs.ts'
import { consoleReport } from './render/console.ts'
import { sampleRun } from './sample.test-helper.ts'

const { run, verdict, history } = sampleRun('set')

test.each(inheritedNames)('a verdict with an anomaly and a checker named %s is reported', (name) => {
  const anomalies = verdict.anomalies.map((anomaly) => ({ ...anomaly, type: name }))
  const checkers = { ...verdict.checkers, [name]: { valid: true } }
  const text = consoleReport({
    run,
    verdict: { ...verdict, anomalies, checkers },
    history,
    folder: 'f',
  })
  expect(text).toContain(name)
  expect(text).not.toMatch(/\[object |native code/)
})

test('a run has no logs if its logs folder is a regular file', () => {
  expect(nodeLogs(import.meta.filename, run, [])).toEqual([])
})
