/**
 * Packs `schism-check`, installs it in an empty project without a network, and uses it. Uses the output of the last
 * build.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'
import schism from '../../package.json' with { type: 'json' }
import manifest from './package.json' with { type: 'json' }

const installed = (name: string): string => join(import.meta.dirname, '../../node_modules', name)
const project = mkdtempSync(join(tmpdir(), 'schism-check-'))
const run = execa({ cwd: project })
const write = (name: string, text: string): void => writeFileSync(join(project, name), text)

/** A read misses a write that has completed. */
const staleRead = [
  { process: 0, type: 'invoke', f: 'write', value: 1 },
  { process: 0, type: 'ok', f: 'write', value: 1 },
  { process: 1, type: 'invoke', f: 'read', value: null },
  { process: 1, type: 'ok', f: 'read', value: null },
]

beforeAll(async () => {
  write('package.json', '{}')
  // The dependencies are packed from this clone, so that npm needs no registry.
  const folders = [import.meta.dirname, installed('fast-check'), installed('pure-rand')]
  const flags = ['--offline', '--ignore-scripts', '--no-audit', '--cache', join(project, 'cache')]
  const { stdout } = await run('npm', ['pack', ...flags, ...folders])
  await run('npm', ['install', ...flags, ...stdout.split('\n').map((file) => `./${file}`)])
})
afterAll(() => rmSync(project, { recursive: true }))

test('the package has the version of schism, and the same version of each dependency', () => {
  const { version, engines, dependencies } = manifest
  expect(schism).toMatchObject({ version, engines, dependencies })
})

test('the package has its licence and its README', () => {
  const files = readdirSync(join(project, 'node_modules/schism-check'))
  expect(files.toSorted()).toEqual(['LICENSE', 'README.md', 'dist', 'package.json'])
})

test('the examples of the README compile and run, and the types need no other package', async () => {
  const readme = readFileSync(join(import.meta.dirname, 'README.md'), 'utf8')
  const examples = [...readme.matchAll(/^```ts\n([\s\S]*?)^```/gm)].map(([, code]) => code!)
  expect(examples).toHaveLength(2)
  for (const [nth, code] of examples.entries()) write(`example${nth}.mts`, code)
  const imports = ['schism-check', 'schism-check/races', 'schism-check/jest']
  const entries = imports.map((name, nth) => `export * as entry${nth} from '${name}'\n`).join('')
  for (const file of ['entries.cts', 'entries.mts']) write(file, entries)
  // Unlike `nodenext`, `node16` does not let CommonJS use the types of an ES module.
  const compilerOptions = {
    module: 'node16',
    target: 'ES2023',
    strict: true,
    skipDefaultLibCheck: true,
  }
  const nodeTypes = { types: ['node'], typeRoots: [installed('@types')] }
  write('tsconfig.json', JSON.stringify({ compilerOptions: { ...compilerOptions, ...nodeTypes } }))
  await run(installed('.bin/tsc'), ['--singleThreaded'])
  for (const nth of examples.keys()) await run(process.execPath, [`example${nth}.mjs`])
})

test.each([
  ['an ES module', 'report.mjs', 'await import'],
  ['CommonJS', 'report.cjs', 'require'],
])('%s gets the proof of a violation, its report, and the matchers for Jest', async (_, file, load) => {
  const program = `(async () => {
    globalThis.expect = { extend: (matchers) => console.log(Object.keys(matchers).join()) }
    ${load}('schism-check/jest')
    console.log(typeof (${load}('schism-check/races')).findRaces)
    const { assertLinearizable } = ${load}('schism-check')
    await assertLinearizable(${JSON.stringify(staleRead)}, 'register').catch(({ result }) => console.log(result.report))
  })()`
  write(file, program)
  const [matchers, races, report] = (await run(process.execPath, [file])).stdout.split('\n')
  expect([matchers, races]).toEqual(['toBeLinearizable,toBeConsistent', 'function'])
  expect(readFileSync(report!, 'utf8')).toContain('<title>schism report')
})

test('schism-check/vitest adds the matchers', async () => {
  symlinkSync(installed('vitest'), join(project, 'node_modules/vitest'), 'junction')
  await import(createRequire(join(project, 'package.json')).resolve('schism-check/vitest'))
  await expect(expect(staleRead).toBeLinearizable('register', { store: false })).rejects.toThrow('VIOLATION')
})
