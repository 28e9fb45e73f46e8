/** Runs the examples of docs/guides/library.md in a project of their own, against the built package. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'

const root = join(import.meta.dirname, '../..')
const page = readFileSync(join(root, 'docs/guides/library.md'), 'utf8')

const project = createTestFolder()
mkdirSync(join(project, 'node_modules'))
symlinkSync(root, join(project, 'node_modules/schism'))
for (const name of ['vitest', 'fast-check', '@types'])
  symlinkSync(join(root, 'node_modules', name), join(project, 'node_modules', name))
writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
const examples = [...page.matchAll(/```ts\n\/\/ (\S+)\n([\s\S]*?)```/g)]
for (const [, name, text] of examples) writeFileSync(join(project, name!), text!)

const run = (command: string, ...args: string[]) =>
  execa(command, args, {
    cwd: project,
    localDir: root,
    preferLocal: true,
    reject: false,
    all: true,
  })

test('the examples compile under strict TypeScript', async () => {
  const options = '--strict --noEmit --skipLibCheck --module nodenext --target esnext'.split(' ')
  const { all, exitCode } = await run('tsc', '--singleThreaded', ...options, ...examples.map(([, name]) => name!))
  expect([all, exitCode]).toEqual(['', 0])
})

test('the race example fails with the documented output, and the other examples pass', async () => {
  await run(
    'vitest',
    'run',
    '--reporter=json',
    '--outputFile=results.json',
    '--testTimeout=120000',
    '--no-isolate',
    '--maxWorkers=1',
    '--execArgv=--no-opt',
  )
  const { numPassedTests, testResults } = JSON.parse(readFileSync(join(project, 'results.json'), 'utf8')) as {
    numPassedTests: number
    testResults: { assertionResults: { failureMessages: string[] }[] }[]
  }
  const failures = testResults.flatMap((file) => file.assertionResults.flatMap((one) => one.failureMessages))
  const [, shown] = /```text\n([\s\S]*?)report: /.exec(page)!
  expect(failures).toEqual([expect.stringContaining(shown!)])
  expect(numPassedTests).toBe(2)
})

test('the matchers work and save a report when loaded as CommonJS, as Jest does', async () => {
  const script = `
    globalThis.expect = { extend: (matchers) => Object.assign(expect, matchers) }
    require('schism/jest')
    require('schism/races')
    const history = require('schism/check').recorder()
    history.record({ f: 'read' }, () => 1)
      .then(() => expect.toBeLinearizable(history, 'register'))
      .then(({ message }) => console.log(message()))`
  writeFileSync(join(project, 'jest.cjs'), script)
  const { all } = await run(process.execPath, '--no-require-module', 'jest.cjs')
  expect(all).toMatch(/^VIOLATION.*\n.*read 1.*\nreport: .*report\.html$/)
})
