/**
 * `npm run mutations`: shows that the tests notice small mistakes in schism. It builds one copy that contains all
 * mutations of `mutations.json`, each behind a switch (mutant schemata: Untch, Offutt and Harrold, 1993). For each, it
 * runs the tests that must fail. Run it after you make those tests cheaper.
 *
 *   NAME…         only these mutations
 *   --commit REV  test that commit's suite in place of the working tree's
 *   --control     also run the same tests without a mutation; they must pass
 *   --folder DIR  keep the copy there, so that the next call builds less
 */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { execa } from 'execa'
import { withTempFolder } from '../../harness/base/temp-folder.ts'
import { root } from '../setup.mjs'
import { type Mutation, mutations, withSwitch } from './mutations.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { commit: { type: 'string' }, control: { type: 'boolean' }, folder: { type: 'string' } },
})

const copySources = async (folder: string): Promise<void> => {
  const git = execa({ cwd: root })
  if (values.commit !== undefined)
    return void (await git('git', ['archive', values.commit]).pipe('tar', ['-xC', folder]))
  const { stdout } = await git('git', ['ls-files', '-zco', '--exclude-standard'])
  for (const file of stdout.split('\0').filter((one) => one && existsSync(join(root, one))))
    cpSync(join(root, file), join(folder, file))
}

const build = async (folder: string): Promise<void> => {
  mkdirSync(folder, { recursive: true })
  await copySources(folder)
  if (!existsSync(join(folder, 'node_modules'))) symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  for (const mutation of mutations) {
    const file = join(folder, mutation.file)
    writeFileSync(file, withSwitch(readFileSync(file, 'utf8'), mutation))
  }
  // The supervisor usually gets no variables.
  const starter = join(folder, 'harness/backends/virtual-time/supervisor-process.ts')
  const withVariable = 'env: { SCHISM_MUTATION: process.env.SCHISM_MUTATION }'
  writeFileSync(starter, readFileSync(starter, 'utf8').replace('env: {}', withVariable))
  const run = execa({ cwd: folder, preferLocal: true, stdio: 'inherit' })
  // Declarations cannot name types by a path that leads through the link to node_modules.
  await run('tsc', ['-p', 'tsconfig.build.json', '--noCheck', '--preserveSymlinks'])
  for (const step of ['bundle', 'copy-assets']) await run('node', [`scripts/build/${step}.mjs`])
}

/**
 * Returns the first test that fails, or undefined if all pass.
 * @throws if no test has run, or only a file has failed
 */
const findFailure = async (folder: string, { test, title = '' }: Mutation, active: string) => {
  const report = join(folder, 'mutation.json')
  rmSync(report, { force: true })
  const options = ['--bail=1', `--testNamePattern=${title}`]
  await execa('vitest', ['run', '--project=unit', test, ...options, '--reporter=json', `--outputFile=${report}`], {
    cwd: folder,
    preferLocal: true,
    reject: false,
    env: { SCHISM_MUTATION: active, SCHISM_SEED: '1', SCHISM_IS_BUILT: 'true' },
  })
  const [file] = JSON.parse(readFileSync(report, 'utf8')).testResults
  const tests: readonly { status: string; fullName: string }[] = file?.assertionResults ?? []
  const failed = tests.find(({ status }) => status === 'failed')
  if (failed !== undefined) return failed.fullName
  if (file?.status === 'passed' && tests.some(({ status }) => status === 'passed')) return undefined
  throw new Error(`no test of ${test} ran: ${file?.message}`)
}

const judge = async (folder: string, mutation: Mutation): Promise<string> => {
  const control = values.control ? await findFailure(folder, mutation, '') : undefined
  if (control !== undefined) return `BROKEN    ${mutation.name}: "${control}" fails without it`
  const failure = await findFailure(folder, mutation, mutation.name)
  return failure ? `caught    ${mutation.name}: ${failure}` : `SURVIVED  ${mutation.name}`
}

const testAll = async (folder: string): Promise<void> => {
  const chosen = mutations.filter(({ name }) => !positionals.length || positionals.includes(name))
  await build(folder)
  let caught = 0
  for (const mutation of chosen) {
    const line = await judge(folder, { ...mutation, ...(values.commit && mutation.before) }).catch(
      (error) => `BROKEN    ${mutation.name}: ${error}`,
    )
    console.log(line)
    caught += Number(line.startsWith('caught'))
  }
  console.log(`${caught} of ${chosen.length} mutations were caught`)
  process.exitCode = caught > 0 && caught === chosen.length ? 0 : 1
}

await (values.folder === undefined ? withTempFolder(testAll) : testAll(resolve(values.folder)))
