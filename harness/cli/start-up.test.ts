/**
 * Checks which modules each command loads. They determine start-up time, and unlike timings they are the same on every
 * machine.
 */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'

const root = join(import.meta.dirname, '../..')
const folder = createTestFolder()

/**
 * Runs a command and lists the modules that it loaded. V8's coverage data names every script, whether imported or
 * required.
 */
const listLoaded = (...args: readonly string[]) => {
  const coverage = createTestFolder()
  execFileSync(process.execPath, [join(root, 'bin/schism.mjs'), ...args], {
    cwd: folder,
    env: { ...process.env, NODE_V8_COVERAGE: coverage, FORCE_COLOR: '0' },
    stdio: 'pipe',
  })
  const threads = readdirSync(coverage).map((name): { readonly url: string }[] => {
    return JSON.parse(readFileSync(join(coverage, name), 'utf8')).result
  })
  const urls = threads.flat().map(({ url }) => url)
  const packages = urls.flatMap((url) => /.*\/node_modules\/(@?[^/]+)/.exec(url)?.[1] ?? [])
  const own = urls.filter((url) => url.includes('/dist/') && !url.includes('/node_modules/'))
  return { threads: threads.length, packages: [...new Set(packages)].toSorted(), own }
}

const writeHistory = (name: string): string => {
  const events = ['write', 'read'].flatMap((f) =>
    ['invoke', 'ok'].map((type) => JSON.stringify({ process: 0, type, f, value: 1 })),
  )
  writeFileSync(join(folder, name), `${events.join('\n')}\n`)
  return name
}

/** Drops Piscina's optional dependency, which is installed only on some platforms. */
const withoutOptional = (packages: readonly string[]) => packages.filter((name) => name !== '@napi-rs')

test('--help loads no command', () => {
  const { packages, own } = listLoaded('--help')
  expect(packages).toEqual(['chalk'])
  expect(own.length).toBeLessThan(25)
})

test('check loads no schemas and few files, and starts no thread for a small history', () => {
  const { threads, packages, own } = listLoaded('check', writeHistory('a.jsonl'))
  expect(withoutOptional(packages)).toEqual(['chalk', 'fastest-levenshtein', 'shlex'])
  expect(own.filter((url) => url.endsWith('/zod.js'))).toEqual([])
  expect(own.length).toBeLessThan(90)
  expect(threads).toBe(1)
})

const model = 'export default { init: 0, step: (_, { value }) => ({ state: value, result: value }) }'
writeFileSync(join(folder, 'model.mjs'), model)

test.each([
  ["a user's model", '--model=./model.mjs'],
  ['a low limit of memory', '--memory=100MB'],
])('check uses a thread that it can stop for %s', (_, option) => {
  expect(listLoaded('check', writeHistory('a.jsonl'), option).threads).toBe(2)
})

test('check keeps its compiled code in the cache, and works without one', () => {
  const checkWith = (cache: string): string =>
    execFileSync(process.execPath, [join(root, 'bin/schism.mjs'), 'check', writeHistory('a.jsonl')], {
      cwd: folder,
      env: { ...process.env, XDG_CACHE_HOME: cache, NODE_COMPILE_CACHE: '', NODE_DISABLE_COMPILE_CACHE: undefined },
      encoding: 'utf8',
    })
  const cache = createTestFolder()
  expect(checkWith(cache)).toBe(checkWith(join(folder, 'a.jsonl')))
  expect(readdirSync(join(cache, 'schism/compiled'), { recursive: true }).length).toBeGreaterThan(10)
})

test('a simulation with your own workload loads no drivers, and no module a second time', () => {
  const source = `import { loadWorkload } from 'schism'
    export default await loadWorkload('register')`
  writeFileSync(join(folder, 'mine.ts'), source)
  const run = ['raft', '--backend', 'sim', '--seed', '1', '--time-limit', '1']
  const { packages, own } = listLoaded('test', ...run, '--workload', './mine.ts')
  const large = ['dockerode', 'execa', 'fast-check', 'ioredis', 'undici', 'yaml']
  expect(packages.filter((name) => large.includes(name))).toEqual([])
  expect(own.filter((url) => !url.includes('/dist/packed/'))).toEqual([])
  expect(own.length).toBeLessThan(300)
})

test('the package exports only packed modules', () => {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const others = Object.values<string | { default: string }>(exports)
    .map((entry) => (typeof entry === 'string' ? entry : entry.default))
    .filter((path) => !path.includes('/dist/packed/'))
  expect(others).toEqual(['./package.json'])
})
