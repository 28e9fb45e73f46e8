import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { buildProgramCommand, readProgram } from './programs.ts'

const backends = join(import.meta.dirname, '../..')
const files = readdirSync(backends, { recursive: true, encoding: 'utf8' })
const programs = files.filter((file) => /\.(pl|sh)$/.test(file) && !file.startsWith('virtual-time'))

it.each(programs)('%s is valid Perl or shell, and starts with a comment', (file) => {
  const [command, argv] = file.endsWith('.pl') ? ['perl', ['-c']] : ['sh', ['-n']]
  execFileSync(command, [...argv, join(backends, file)], { stdio: 'pipe' })
  // The build has no programs of tests.
  if (!file.includes('testing/')) expect(buildProgramCommand(file)[2]).toMatch(/^# /)
})

it("the clock fault finds only a container's own processes, even if some cgroup hierarchies contain the whole host", () =>
  withTempFolder(async (root) => {
    const [agent, node] = ['a'.repeat(64), 'b'.repeat(64)]
    const groups = { misc: '1 2 7', [`cpu/${agent}`]: '2', [`cpu/${node}`]: '7' }
    for (const [group, pids] of Object.entries(groups)) {
      mkdirSync(join(root, group), { recursive: true })
      writeFileSync(join(root, group, 'cgroup.procs'), pids)
    }
    // Perl lists a hash in random order. With 1000 unmanaged hierarchies, one of them almost surely comes first.
    const around = `
      sub groups { +{ cpu => '${root}/cpu/${agent}', map { $_ => '${root}/misc' } 1 .. 1000 } }
      sub slurp { open my $file, '<', $_[0]; scalar <$file> }
      print join ' ', pids('${node}');`
    expect(
      execFileSync('perl', ['-e', readProgram('docker/containers.pl').replace(/^serve.*/m, '') + around], {
        encoding: 'utf8',
      }),
    ).toBe('7')
  }))

it('more than ten programs are found as .pl or .sh files', () => {
  expect(programs.length).toBeGreaterThan(10)
})
