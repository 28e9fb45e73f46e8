import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { sampleRun } from '../report/sample.test-helper.ts'
import { createRunFolder, INDEX_FILE, StoreError, writeAtomically, writeRun, writeVerdict } from '../store.ts'
import { createTestFolder } from '../testing/folders.ts'
import { RunIndex } from './index.ts'
import { resolveRun } from './resolve.ts'

let store = ''
beforeEach(() => {
  store = createTestFolder()
})

const samples = { set: sampleRun('set', { seconds: 20 }), register: sampleRun('register') }

const keep = (id: string, of: keyof typeof samples, startedAt = '2026-01-02T03:04:05.000Z') => {
  const folder = createRunFolder(store, id)
  const { run, verdict } = samples[of]
  writeRun(folder, { ...run, id, startedAt })
  writeVerdict(folder, verdict)
  return folder
}

const outcomes = (index = new RunIndex(store)) => index.rows().map(({ id, outcome }) => `${id} ${outcome}`)

describe('the index of a store', () => {
  test('takes neither a placeholder nor the image tag of a compose project for a version', () => {
    const versionOf = (id: string, change: object) => {
      const folder = keep(id, 'register')
      writeRun(folder, { ...samples.register.run, id, systemVersion: '7.2', ...change })
      return new RunIndex(store).rows().find((row) => row.id === id)!.systemVersion
    }
    expect(versionOf('a', {})).toBe('7.2')
    expect(versionOf('b', { systemVersion: 'program' })).toBe('')
    expect(versionOf('c', { userSystem: { compose: 'compose.yml' } })).toBe('')
  })

  test('has a row for every run, newest first, with the data from the run’s files', () => {
    keep('a', 'register', '2026-01-02T00:00:00.000Z')
    keep('b', 'set', '2026-01-03T00:00:00.000Z')
    writeRun(createRunFolder(store, 'c'), {
      ...samples.set.run,
      id: 'c',
      startedAt: '2026-01-01T00:00:00.000Z',
    })
    createRunFolder(store, 'no-plan-yet')
    const rows = new RunIndex(store).rows()
    expect(outcomes()).toEqual(['b violation', 'a valid', 'c unfinished'])
    expect(rows[0]).toMatchObject({
      system: 'redis-sentinel',
      workload: 'set',
      faults: ['partition'],
      seed: 45100,
      anomalies: ['lost'],
      says: expect.stringMatching(/^lost: \d+ elements were acknowledged/),
    })
    expect(rows[1]).toMatchObject({ says: '', promised: samples.register.run.claim.model })
  })

  test('takes the operation counts from the statistics in the verdict', () => {
    const stats = { 'ok.read': 3, 'ok.write': 4, 'fail.read': 1, 'info.write': 2 }
    const numbers = { ...stats, okPerSecond: 9.5, 'latencyMs.p99': 7, 'latencyMs.read.p99': 1 }
    const folder = keep('a', 'register')
    const checkers = { stats: { valid: true, stats: numbers } } as const
    writeVerdict(folder, { ...samples.register.verdict, checkers })
    const [row] = new RunIndex(store).rows()
    expect(row!.counts).toEqual({ ok: 7, fail: 1, info: 2, okPerSecond: 9.5, p99Ms: 7 })
  })

  test('notices added, changed and removed runs, and does not reread the others', () => {
    const a = keep('a', 'register')
    const b = keep('b', 'set')
    const index = new RunIndex(store)
    expect(outcomes(index)).toEqual(['b violation', 'a valid'])
    // An in-place edit leaves the folder's mtime unchanged, so it goes unnoticed. This shows that the run is not
    // reread.
    const path = join(b, 'verdict.json')
    writeFileSync(path, readFileSync(path, 'utf8').replace('"violation"', '"unknown"'))
    expect(outcomes(index)).toEqual(['b violation', 'a valid'])
    expect(outcomes()).toEqual(['b violation', 'a valid'])
    writeVerdict(a, { ...samples.register.verdict, outcome: 'unknown', valid: 'unknown' })
    utimesSync(a, 1, 1)
    rmSync(b, { recursive: true })
    keep('c', 'set')
    expect(outcomes(index)).toEqual(['c violation', 'a unknown'])
    expect(outcomes()).toEqual(['c violation', 'a unknown'])
  })

  test("notices a new verdict even if the folder's mtime is unchanged", () => {
    const folder = createRunFolder(store, 'a')
    writeRun(folder, { ...samples.set.run, id: 'a' })
    utimesSync(folder, 100, 100)
    const index = new RunIndex(store)
    expect(outcomes(index)).toEqual(['a unfinished'])
    writeVerdict(folder, samples.set.verdict)
    utimesSync(folder, 100, 100)
    expect(outcomes(index)).toEqual(['a violation'])
  })

  test.each([
    ['truncated', (text: string) => text.slice(0, text.length / 2)],
    ['empty', () => ''],
    ['from another version', (text: string) => text.replace('"version":1', '"version":2')],
    ['corrupted in one row', (text: string) => text.replace('"seed":45100', '"seed":"x"')],
    ['not JSON', () => '\0\0\0'],
  ])('is rebuilt when its file is %s', (_, damage) => {
    keep('a', 'register')
    outcomes()
    const path = join(store, INDEX_FILE)
    const good = readFileSync(path, 'utf8')
    writeAtomically(store, INDEX_FILE, damage(good))
    expect(outcomes()).toEqual(['a valid'])
    expect(readFileSync(path, 'utf8')).toBe(good)
  })

  test('lists damaged runs as damaged, along with the others', () => {
    keep('a', 'register')
    writeAtomically(keep('b', 'set'), 'run.json', '{"version":1')
    writeAtomically(keep('c', 'set'), 'verdict.json', '[]')
    expect(outcomes()).toEqual(expect.arrayContaining(['a valid', 'b damaged', 'c damaged']) as string[])
    const damaged = new RunIndex(store).rows().find(({ id }) => id === 'b')
    expect(damaged!.says).toMatch(/run\.json is not JSON/)
  })

  test('does not leak the content of a file behind a symbolic link', () => {
    const secret = join(createTestFolder(), 'secret')
    writeFileSync(secret, 'secret')
    const path = join(keep('a', 'register'), 'run.json')
    rmSync(path)
    symlinkSync(secret, path)
    const [row] = new RunIndex(store).rows()
    expect(row).toMatchObject({ outcome: 'damaged', says: expect.stringMatching(/is a link/) })
    expect(JSON.stringify(row)).not.toContain('"secret')
  })

  test('still lists the runs of a read-only store', () => {
    keep('a', 'register')
    // Root ignores permissions, so block the index file with a folder of the same name.
    mkdirSync(join(store, INDEX_FILE))
    chmodSync(store, 0o555)
    expect(outcomes()).toEqual(['a valid'])
    chmodSync(store, 0o755)
    expect(existsSync(join(store, INDEX_FILE, 'anything'))).toBe(false)
  })
})

describe('opening a store', () => {
  const refused = (path: string, says: RegExp) => {
    expect(() => new RunIndex(path)).toThrow(says)
    expect(() => new RunIndex(path)).toThrow(StoreError)
  }
  test('rejects a folder that does not exist', () => refused(join(store, 'nowhere'), /no such folder/))
  test("rejects a run's folder", () => refused(keep('a', 'set'), /is a run's folder, not a store/))
  test('rejects an unrelated folder, and leaves no index in it', () => {
    writeFileSync(join(store, 'letter.txt'), '')
    refused(store, /nothing in it is a run's folder/)
    expect(existsSync(join(store, INDEX_FILE))).toBe(false)
  })
  test('rejects a file', () => {
    writeFileSync(join(store, 'file'), '')
    refused(join(store, 'file'), /is not a store: part of the path is not a folder/)
  })
  test('accepts an empty folder', () => expect(outcomes()).toEqual([]))
  test('accepts a folder that has only the output of hunts and CI', () => {
    for (const name of ['pages', 'ci', 'ci-2']) mkdirSync(join(store, name))
    expect(outcomes()).toEqual([])
  })
})

describe('resolving a run', () => {
  test('accepts an id, a unique prefix or suffix, latest, or a folder', () => {
    const first = keep('20260102T000000-etcd-a1', 'register')
    const second = keep('20260103T000000-etcd-b2', 'set')
    const of = (text: string) => resolveRun(store, text)
    expect(of('20260102T000000-etcd-a1')).toBe(first)
    expect(of('20260102')).toBe(first)
    expect(of('b2')).toBe(second)
    expect(of('latest')).toBe(second)
    expect(of(first)).toBe(first)
    expect(() => of('2026')).toThrow(/"2026" may be any of .*-b2, .*-a1: give more of it/)
    expect(() => of('20260102T000000-etcd-a2')).toThrow(/did you mean "20260102T000000-etcd-a1"/)
    expect(() => of('x')).toThrow(/no run "x"; "schism show" lists them/)
    expect(() => of('./nowhere')).toThrow(/no such file or folder/)
    expect(() => of(createTestFolder())).toThrow(/not a run's folder/)
  })

  test('finds runs that "schism ci" made', () => {
    const folder = join(store, 'ci/runs/20260102T000000-etcd-c3')
    cpSync(keep('a', 'set'), folder, { recursive: true })
    expect(resolveRun(store, 'c3')).toBe(folder)
  })

  test('prefers an exact id to a longer id with that prefix', () => {
    const short = keep('run', 'register')
    keep('run-2', 'set')
    expect(resolveRun(store, 'run')).toBe(short)
  })

  test('resolves "latest" to the newest run if the link is missing, and fails if there are no runs', () => {
    keep('a', 'set')
    const newest = keep('b', 'set')
    rmSync(join(store, 'latest'))
    expect(resolveRun(store, 'latest')).toBe(newest)
    expect(() => resolveRun(createTestFolder(), 'latest')).toThrow(/no run yet/)
  })
})
