/** `schism list` is the only place where users find these lists, because the documentation does not repeat them. */
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const schism = commandIn({ cwd: createTestFolder() })

test.each([
  ['systems', /promise with default options: best-effort \(.*\bset\b/],
  ['systems', /--nodes [\d|]+ \(default: \d+\)/],
  ['workloads', /checks: linearizable, exactly-once, at-least-once\n/],
  ['rules', /main rule, tested by: .+\n +source: /],
  ['known-bugs', /^known bugs: etcd\n(.+\n)* {2}etcd-stale-read /m],
  ['seeded-bugs', /^seeded bugs: raft\n(.+\n)* {2}RA3 +a leader answers reads/m],
])('schism list %s prints %s', async (kind, expected) => {
  const { exitCode, stdout } = await schism('list', kind)
  expect(stdout).toMatch(expected)
  expect(exitCode).toBe(0)
})
