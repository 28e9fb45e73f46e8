import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { listPlugInNames, loadCatalog } from '../base/catalog.ts'
import { completeWords } from './complete.ts'
import { makeCompletionScript } from './completion.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-completion-'))
afterAll(() => rmSync(folder, { recursive: true }))
const ids = ['20260101T000000-etcd-register-1-aaaa', '20260102T000000-raft-set-2-bbbb']
for (const id of ids) {
  mkdirSync(join(folder, 'runs', id), { recursive: true })
  writeFileSync(join(folder, 'runs', id, 'run.json'), '{}')
}
const store = join(folder, 'runs')

/** Returns the completions for the last word of a command line. That word may be empty. */
const offered = (line: string) => completeWords(line.split(' '))

describe('shell completion', () => {
  test.each([
    ['schism te', ['test']],
    ['schism test redis-sen', ['redis-sentinel']],
    ['schism hunt chai', ['chain']],
    ['schism test raft --workl', ['--workload']],
    ['schism test raft --workload regi', ['register']],
    ['schism test raft -w regi', ['register']],
    ['schism test raft --faults kill,pau', ['kill,pause']],
    ['schism test zoo', ['zookeeper', 'zookeeper-like']],
    ['schism convert x --to j', ['jsonl']],
    ['schism completion f', ['fish']],
    [`schism show --store ${store} 20260102`, [ids[1]]],
    [`schism show --store ${store} latest 202601`, [ids[1], ids[0]]],
    [`schism show --store ${join(folder, 'nowhere')} 2026`, []],
  ])('for "%s" offers %j', async (line, words) => {
    expect(await offered(line)).toEqual(words)
  })

  test('offers commands and options before any letter is typed', async () => {
    expect(await offered('schism ')).toEqual(expect.arrayContaining(['test', 'show', 'hunt']))
    expect(await offered('schism clean --')).toEqual(expect.arrayContaining(['--all', '--json']))
  })
})

test('offers the same names as the catalog, without loading any plug-in', async () => {
  const catalog = await loadCatalog()
  for (const kind of ['systems', 'workloads', 'faults', 'templates', 'checkers', 'models'] as const)
    expect(listPlugInNames(kind).toSorted(), kind).toEqual([...catalog[kind].keys()].toSorted())
})

test('works in bash with the generated script', async () => {
  const schism = join(import.meta.dirname, '..', '..', 'bin', 'schism.mjs')
  const script = `
    schism() { ${process.execPath} ${schism} "$@"; }
    ${await makeCompletionScript('bash')}
    COMP_WORDS=(schism test raft --workload re) COMP_CWORD=4
    _schism_yargs_completions
    printf '%s\\n' "\${COMPREPLY[@]}"`
  // Set $SHELL to zsh, to check that the bash script does not depend on the login shell.
  const env = { ...process.env, SHELL: '/bin/zsh' }
  const said = execFileSync('bash', ['-c', script], { encoding: 'utf8', env })
  expect(said.trim().split('\n')).toEqual(['read-write', 'register', 'removable-set'])
})

test.each([
  ['zsh', /compdef _schism_yargs_completions schism/],
  ['fish', /complete -f -c schism -a '\(SHELL=fish schism .*commandline -opc/],
])('generates a script for %s', async (shell, says) => {
  expect(await makeCompletionScript(shell)).toMatch(says)
})
