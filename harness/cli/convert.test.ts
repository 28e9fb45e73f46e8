import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createEdnFolder, staleRead } from '../testing/edn-files.ts'

const { folder, schism, judged, file } = createEdnFolder()

const stale = file('stale.edn', staleRead)

describe('convert', () => {
  test('converts to other formats and back', async () => {
    const lines = join(folder, 'stale.jsonl')
    const { exitCode, stderr } = await schism('convert', stale, '--to', 'jsonl', '--output', lines)
    expect(stderr).toMatch(/every value is \[key value\]/)
    expect(exitCode).toBe(0)
    expect(readFileSync(lines, 'utf8').split('\n')[0]).toBe(
      '{"index":0,"time":0,"type":"invoke","process":0,"f":"write","key":"x","value":1}',
    )
    const back = await schism('convert', lines, '--to', 'edn')
    expect(back.stdout.split('\n')[0]).toBe('{:index 0, :time 0, :type :invoke, :process 0, :f :write, :value ["x" 1]}')
    expect((await judged(lines)).results[0].valid).toBe(false)
  })

  test.each([
    ['no file', ['nowhere.edn', '--to', 'edn'], /nowhere\.edn: no such file/],
    ['no format', [stale], /to/],
    ['a place that is none', [stale, '--to', 'edn', '--output', 'no/where.edn'], /no\/where\.edn: cannot be written/],
  ])('prints an error when given %s', async (_, args, message) => {
    const { exitCode, stderr } = await schism('convert', ...args)
    expect(stderr.trim().split('\n').at(-1)).toMatch(message)
    expect(exitCode).toBe(254)
  })
})
