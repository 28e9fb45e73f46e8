/** Runs shellcheck and clang-tidy on all shell and C files, except the older ones that `unlinted.txt` lists. */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root, run } from '../setup.mjs'

/** The files that git does not ignore. An empty repository finds them, so that a copy without history works too. */
const listFiles = (): readonly string[] => {
  using empty = mkdtempDisposableSync(join(tmpdir(), 'schism-lint-'))
  execFileSync('git', ['init', '--quiet', '--bare', empty.path])
  const list = ['--git-dir', empty.path, '--work-tree', '.', 'ls-files', '--others', '--exclude-standard']
  return execFileSync('git', [...list, '*.sh', '*.[ch]', '.ci/run'], { cwd: root, encoding: 'utf8' }).split('\n')
}

const unlinted = readFileSync(join(import.meta.dirname, 'unlinted.txt'), 'utf8').split('\n')
const files = listFiles().filter((file) => file !== '' && !unlinted.includes(file))
const cFiles = files.filter((file) => /\.[ch]$/.test(file))
const scripts = files.filter((file) => !cFiles.includes(file))

run('shellcheck', scripts)
// The C code includes the headers of Linux.
if (process.platform === 'linux') {
  const flags = ['-std=gnu23', '-iquote', 'harness/backends/virtual-time/supervisor']
  run('clang-tidy-22', ['--quiet', ...cFiles, '--', ...flags])
}
