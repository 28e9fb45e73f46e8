import { appendFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { sampleRun } from '../report/sample.test-helper.ts'
import { createRunFolder, files, HistoryLog, writeAtomically, writeRun, writeVerdict } from '../store.ts'
import { createTestFolder } from '../testing/folders.ts'
import { readStoredRun, verdictForReport } from './stored.ts'
import { readStoredHistory } from './stored-history.ts'

const store = createTestFolder()

const sample = sampleRun('register', { seconds: 20 })
const events = [...sample.history]
let nth = 0

/** Stores a run with the first `count` events of the sample history. */
const keep = (count = events.length): string => {
  const folder = createRunFolder(store, `run-${nth++}`)
  writeRun(folder, sample.run)
  writeVerdict(folder, sample.verdict)
  const log = new HistoryLog(join(folder, files.history))
  for (const event of events.slice(0, count)) log.append(event)
  log.close()
  return folder
}
const stored = (folder: string) => readStoredHistory(readStoredRun(folder))

describe('a stored run', () => {
  test('loads without any reported problem if its files are intact', () => {
    const { history, numbers, missing } = stored(keep())
    expect(history.length).toBe(events.length)
    expect([numbers?.operations, missing]).toEqual([expect.any(Number), []])
  })

  test('with a malformed line keeps the events before it, and reports the line number', () => {
    const folder = keep(100)
    appendFileSync(join(folder, files.history), 'garbage\n{"type":"ok"}\n')
    const { history, numbers, missing } = stored(folder)
    expect(history.length).toBe(100)
    expect(numbers?.operations).toBeGreaterThan(10)
    expect(missing).toEqual([expect.stringMatching(/history\.jsonl:101: .*; what stands before it is shown$/)])
  })

  test('with a missing, empty or linked history still has its run record and verdict', () => {
    const gone = keep(0)
    expect(stored(gone).missing).toEqual([expect.stringMatching(/ended before its first event/)])
    rmSync(join(gone, files.history))
    expect(stored(gone).missing).toEqual([expect.stringMatching(/no such file/)])
    symlinkSync(store, join(gone, files.history))
    expect(stored(gone)).toMatchObject({ numbers: undefined, missing: [expect.any(String)] })
    expect(readStoredRun(gone)).toMatchObject({ run: { seed: 45100 }, verdict: { valid: true } })
  })

  test('with damaged files reports each of them, and has the outcome unknown', () => {
    const folder = keep()
    writeAtomically(folder, files.run, '{')
    writeFileSync(join(folder, files.verdict), '{"version":1}')
    const one = readStoredRun(folder)
    expect(one).toMatchObject({ run: undefined, verdict: undefined })
    expect(one.missing).toEqual([
      expect.stringMatching(/run\.json is not JSON/),
      expect.stringMatching(/verdict\.json: input: /),
    ])
    const told = verdictForReport(one, one.missing)
    expect(told).toMatchObject({ outcome: 'unknown', valid: 'unknown', notes: [one.missing[1]] })
    expect(told.reasons).toEqual([{ code: 'not-run', message: one.missing[0] }])
  })
})
