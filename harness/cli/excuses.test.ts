/** An excuse that was used shows wherever the result does. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

test('a hunt and ci count known violations in all their reports, and keep the logs of one', async () => {
  const cwd = createTestFolder()
  const schism = commandIn({ cwd })
  const hunt = 'hunt raft --backend sim -w set -f partition --nodes 3 --time-limit 3 -o bug=RA4 --jobs 1'.split(' ')
  await schism(...hunt, '--shrink-runs', '40', '--keep', 'findings/raft/lost.json')
  const file = join(cwd, 'findings/raft/lost.json')
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), known: 'later' }))
  const { exitCode, stdout } = await schism(...hunt, '--runs', '4', '--json', '--junit', 'junit.xml')
  const { excuses, page } = JSON.parse(stdout)
  const { count, run } = excuses.find(({ name }: { name: string }) => name === 'known-finding')
  expect([exitCode, existsSync(join(cwd, run, 'logs/n1.log'))]).toEqual([0, true])
  for (const path of [page, join(cwd, 'junit.xml')])
    expect(readFileSync(path, 'utf8')).toContain(`${count}× a violation has the cause of a finding`)
  writeFileSync(join(cwd, 'schism.config.json'), JSON.stringify({ findings: 'findings', again: 0 }))
  const job = await schism('ci', '--jobs', '1')
  const reports = ['summary.md', 'junit.xml'].map((name) => readFileSync(join(cwd, 'results/runs/ci', name), 'utf8'))
  for (const text of [job.stdout, ...reports]) expect(text).toContain('1× a violation has the cause of a finding')
})
