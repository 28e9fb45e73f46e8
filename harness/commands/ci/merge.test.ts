/** Merging shards keeps every case, returns the worst exit code, and reports missing shards. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { CaseRecord, CiRecord } from '../../../results/ci/record.ts'
import { makeCase, makeRecord, sampleOutcomes } from '../../../results/ci/testing/sample.ts'
import { splitCommand } from '../../../results/command-line.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { mergeRecords, readRecords } from './merge.ts'

const folder = createTestFolder()

const shard = (index: number, of: number, given: Partial<CiRecord> = {}): CiRecord =>
  makeRecord([makeCase({ name: `case ${index}`, run: `runs/${index}` })], {
    shard: { index, of },
    matrix: of,
    ...given,
  })

const stored = (name: string, record: CiRecord) => ({ folder: join(folder, name), record })

describe('merged shards', () => {
  test('contain all cases, with the paths to which their runs are copied', () => {
    const record = mergeRecords([stored('a', shard(1, 2)), stored('b', shard(2, 2))], join(folder, 'all'))
    expect(record).toMatchObject({ code: 0, problems: [], matrix: 2 })
    expect(record.shard).toBeUndefined()
    expect(record.cases.map(({ run }) => run)).toEqual(['runs/1', 'runs/2'])
  })

  test('name the merged folder in commands and paths, and quote it in commands', () => {
    const [run, to] = ['runs/20270101T000000-a', join(folder, 'all of it')]
    const detail = `GET /ci-1/runs/7\nreport /home/job/ci-1/${run}/report.html`
    const one = makeCase({ run, detail, command: `npx schism replay ci-1/${run} --runs 1` })
    const [merged] = mergeRecords([stored('a', makeRecord([one], { output: 'ci-1' }))], to).cases
    expect(splitCommand(merged!.command).slice(3)).toEqual([`${to}/${run}`, '--runs', '1'])
    expect(merged!.detail).toBe(`GET /ci-1/runs/7\nreport ${to}/${run}/report.html`)
  })

  test('return the worst exit code, and a violation outranks all others', () => {
    const interrupted = { ...sampleOutcomes.unknown, outcome: 'interrupted' } as const
    const codeOf = (...endings: Partial<CaseRecord>[]): number =>
      mergeRecords(
        endings.map((ending, at) =>
          stored(`${at}`, shard(at + 1, endings.length, { cases: [makeCase({ ...ending, name: `case ${at}` })] })),
        ),
        folder,
      ).code
    expect(codeOf(sampleOutcomes.unknown, sampleOutcomes.error, sampleOutcomes.violation, {})).toBe(1)
    expect(codeOf({}, sampleOutcomes.unknown, sampleOutcomes.error)).toBe(253)
    expect(codeOf({}, sampleOutcomes.unknown)).toBe(2)
    expect(codeOf({}, interrupted, sampleOutcomes.unknown)).toBe(130)
  })

  test('report a missing shard as an error', () => {
    const record = mergeRecords([stored('a', shard(1, 3)), stored('c', shard(3, 3))], folder)
    expect(record).toMatchObject({
      code: 253,
      problems: [{ message: 'schism.config.ts: shard 2 of 3 is missing, so its results are unknown' }],
    })
  })

  test('from several matrices are checked for missing shards per matrix', () => {
    const whole = [1, 2].map((index) => stored(`a${index}`, shard(index, 2)))
    const half = stored('b1', shard(1, 2, { config: 'nightly.json' }))
    expect(mergeRecords([...whole, half], folder).problems).toMatchObject([
      { message: 'nightly.json: shard 2 of 2 is missing, so its results are unknown' },
    ])
  })

  test('keep duplicate cases, and append a number to the name', () => {
    const { cases } = mergeRecords([stored('a', shard(1, 1)), stored('b', shard(1, 1))], folder)
    expect(cases.map(({ name }) => name)).toEqual(['case 1', 'case 1 (2)'])
  })
})

describe('shard folders', () => {
  const write = (path: string, text: string): void => {
    mkdirSync(join(folder, path), { recursive: true })
    writeFileSync(join(folder, path, 'ci.json'), text)
  }

  test('are given directly or found in subfolders', () => {
    write('down/1', JSON.stringify(shard(1, 2)))
    write('down/2', JSON.stringify(shard(2, 2)))
    const names = (...paths: string[]) =>
      readRecords(paths.map((path) => join(folder, path))).map(({ record }) => record.cases[0]?.name)
    expect(names('down')).toEqual(['case 1', 'case 2'])
    expect(names('down/2', 'down/1')).toEqual(['case 2', 'case 1'])
  })

  test.each([
    ['{', /ci\.json is not JSON/],
    [JSON.stringify({ ...shard(1, 1), version: 99 }), /ci\.json: version: written by a newer schism/],
    [JSON.stringify({ ...shard(1, 1), cases: [{ name: 'x' }] }), /ci\.json: cases\.0\./],
  ])('are rejected if their record is invalid: %#', (text, message) => {
    write('bad', text)
    expect(() => readRecords([join(folder, 'bad')])).toThrow(message)
    expect(() => readRecords([join(folder, 'nowhere')])).toThrow(/nowhere: found no ci\.json in it/)
  })
})
