/** Tests the shop by its own routes, on virtual time. `npm run acceptance shop` also does so in containers. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { files, listRuns } from '../../../results/store.ts'
import { installShop, runInShop, SCHISM, SHOP_SEEDED_BUGS } from '../../testing/shop.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-shop-'))
beforeAll(() => installShop(folder))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const schism = (bug: string, words: string) => runInShop(folder, bug, `${SCHISM} ${words}`.split(' '))

const SHORT = '--backend virtual-time --seed 1 --time-limit 6'

const readLatestHistory = (): string =>
  readFileSync(join(listRuns(join(folder, 'results/runs'))[0]!.folder, files.history), 'utf8')

test('the test file has at most 60 lines', () => {
  expect(readFileSync(join(folder, 'shop.schism.js'), 'utf8').split('\n').length).toBeLessThan(61)
})

test('the correct shop passes the same faults, replays byte for byte, and can be checked again', async () => {
  const faults = SHOP_SEEDED_BUGS.map(({ fault }) => fault).join()
  const { stdout, all } = await schism('none', `test ${SHORT} --faults ${faults} -o settle=3s`)
  expect(stdout, all).toMatch(/^VALID .* kept 5 invariants/)
  const history = readLatestHistory()
  expect(await schism('none', 'check latest --plug-in shop.schism.js')).toMatchObject({
    exitCode: 0,
  })
  expect(await schism('none', 'replay latest')).toMatchObject({ exitCode: 0 })
  expect(readLatestHistory() === history).toBe(true)
})

test('an error in an action names its line in the test file', async () => {
  const lines = [
    "import { defineTest } from 'schism/test'",
    "export default defineTest({ compose: 'compose.yaml', actions: {",
    "  typo: (app) => app.gett('/accounts'),",
    '} })',
  ]
  writeFileSync(join(folder, 'typo.js'), lines.join('\n'))
  const { all } = await schism('none', `test ./typo.js ${SHORT} --faults none`)
  expect(all.replaceAll(/\s+/g, ' ')).toContain('is not a function (at typo.js:3:')
})

/** Does what Antithesis' SDKs do: it loads their library, draws a number, and reports a failed assertion. */
const SDK_COMMAND = `#!/usr/bin/env python3
import ctypes, json
sdk = ctypes.CDLL("/usr/lib/libvoidstar.so")
sdk.fuzz_get_random.restype = ctypes.c_uint64
failure = {"message": "never true", "assert_type": "always", "must_hit": True, "hit": True, "condition": False}
record = json.dumps({"antithesis_assert": failure})
sdk.fuzz_json_data(record.encode(), ctypes.c_size_t(len(record)))
print(sdk.fuzz_get_random())
`

/** SplitMix64, from its paper. */
const drawFirst = (seed: bigint): bigint => {
  const mix = (value: bigint, bits: bigint, factor: bigint) => BigInt.asUintN(64, (value ^ (value >> bits)) * factor)
  return mix(mix(mix(seed + 0x9e3779b97f4a7c15n, 30n, 0xbf58476d1ce4e5b9n), 27n, 0x94d049bb133111ebn), 31n, 1n)
}

test('a test template runs on virtual time, with the assertions and the seeded numbers of an SDK', async () => {
  writeFileSync(join(folder, 'template/finally_sdk.py'), SDK_COMMAND, { mode: 0o755 })
  const template = '--compose compose.yaml compose.template.yaml --client antithesis'
  const { stdout, all } = await schism('none', `test ${template} ${SHORT} --faults slow:api-db:30ms --rate 3 --json`)
  expect(JSON.parse(stdout).results[0].anomalies, all).toMatchObject([
    { type: 'assertion', node: 'tester', summary: expect.stringContaining('never true') },
  ])
  const [start, end] = readLatestHistory()
    .split('\n')
    .filter((line) => line.includes('"f":"finally_sdk.py"'))
    .map((line) => JSON.parse(line).value)
  expect(end).toEqual({ exitCode: 0, output: String(drawFirst(BigInt(start.seed))) })
})
