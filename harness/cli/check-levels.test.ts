/** `schism check` at levels of consistency and isolation. */
import { describe, expect, test } from 'vitest'
import { createEdnFolder, event, ok, staleRead } from '../testing/edn-files.ts'

const { schism, judged, file } = createEdnFolder()

const stale = file('stale.edn', staleRead)

describe('the consistency level', () => {
  test('is linearizable by default', async () => {
    const { results, exitCode } = await judged(stale)
    expect(exitCode).toBe(1)
    expect(Object.keys(results[0].checkers)).toEqual(['linearizable'])
    expect(results[0].notes.join()).toMatch(/independent keys/)
  })

  test('may be a list of levels, or all', async () => {
    const { results } = await judged('-c', 'linearizable,sequential', stale)
    expect(Object.keys(results[0].checkers)).toEqual(['linearizable', 'sequential'])
    const all = await schism('check', stale, '--promise', 'all')
    expect(all.exitCode).toBe(1)
    expect(all.stdout.replace(/\s+/g, ' ')).toContain('keeps sequential and breaks linearizable')
  })
})

describe('transactions', () => {
  const skew = file('skew.edn', [
    event(0, 'invoke', 'txn', '[[:append 1 1] [:r 2 nil]]'),
    event(1, 'invoke', 'txn', '[[:append 2 1] [:r 1 nil]]'),
    event(0, 'ok', 'txn', '[[:append 1 1] [:r 2 []]]'),
    event(1, 'ok', 'txn', '[[:append 2 1] [:r 1 []]]'),
  ])

  test('are recognized as list-append from their micro-operations', async () => {
    const { results, exitCode } = await judged(skew)
    expect(exitCode).toBe(1)
    expect(results[0].checkers['list-append'].stats.not).toBe('repeatable-read')
    expect(results[0].anomalies[0].type).toBe('G2-item')
  })

  test('are checked at the requested levels', async () => {
    const levels = 'snapshot-isolation,PL-3'
    const { results, exitCode } = await judged('-m', 'list-append', '-c', levels, skew)
    const { checkers } = results[0]
    expect(exitCode).toBe(1)
    expect(checkers['snapshot-isolation'].valid).toBe(true)
    expect(checkers['PL-3'].valid).toBe(false)
    const all = await judged('-m', 'list-append', '-c', 'all', skew)
    expect(all.results[0].checkers.spectrum.stats.alsoNot).toMatch(/^serializable/)
  })

  test.each([
    [['-c', 'serialisable'], /--promise serialisable: unknown; did you mean "serializable"\?/],
    [
      ['--version-order', 'wfr-keys'],
      /--version-order: not needed, because the reads of list-append contain the version order/,
    ],
    [['--initial', '1'], /--initial: initial state 1: expected a list of elements/],
  ])('cannot be checked with %s', async (args, message) => {
    const { exitCode, stderr } = await schism('check', skew, '-m', 'list-append', ...args)
    expect(stderr).toMatch(message)
    expect(exitCode).toBe(254)
  })

  test('on registers are checked at an isolation level if one is chosen', async () => {
    const path = file('levels.edn', [ok(0, 'txn', '[[:w 1 1]]')])
    const checkers = async (...args: string[]) => Object.keys((await judged(path, ...args)).results[0].checkers)
    expect(await checkers('-c', 'serializable,PL-2')).toEqual(['serializable', 'PL-2'])
    expect(await checkers('-c', 'all')).toEqual(['spectrum'])
    expect(await checkers('-c', 'sequential')).toEqual(['sequential'])
  })

  test('on registers use --version-order to infer the order of writes', async () => {
    const path = file('register.edn', [
      ok(0, 'txn', '[[:w 1 1]]'),
      ok(1, 'txn', '[[:w 1 2]]'),
      ok(0, 'txn', '[[:r 1 nil]]', '[[:r 1 1]]'),
    ])
    const plain = ['-m', 'rw-register', '-c', 'serializable']
    // A stale read: serializable, unless the registers themselves are linearizable.
    expect((await judged(path, '-m', 'rw-register')).exitCode).toBe(1)
    expect((await judged(path, ...plain)).exitCode).toBe(0)
    const { results } = await judged(path, ...plain, '--version-order', 'linearizable-keys')
    expect(results[0].anomalies[0].type).toBe('cyclic-versions')
    const wrong = await schism('check', path, '-m', 'rw-register', '--version-order', 'keys')
    expect(wrong.stderr).toMatch(/unknown version order "keys"/)
  })
})
