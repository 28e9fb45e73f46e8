/** An excuse that was used shows wherever the result does. */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { testExcuse } from '../../checkers/testing/excuses.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

/** Makes a valid run whose log has a panic, and returns the commands of its folder. */
const runWithPanic = async () => {
  const cwd = createTestFolder()
  const schism = commandIn({ cwd })
  await schism(...'test raft --backend sim --time-limit 1 --rate 20 --seed 1'.split(' '))
  const folder = join(cwd, 'results/runs/latest')
  appendFileSync(join(folder, 'logs/n1.log'), '1.5 panic: index out of range\n')
  return { schism, folder }
}

test('a panic in the log of a valid run is counted on the console and in JSON', async () => {
  const { schism, folder } = await runWithPanic()
  expect((await schism('check', folder)).stdout).toMatch(/^excused +1× a log reports a panic/m)
  const { results } = JSON.parse((await schism('check', folder, '--json')).stdout)
  expect(results).toMatchObject([{ outcome: 'valid', excuses: [{ name: 'alarming-log-line', count: 1 }] }])
})

testExcuse('alarming-log-line', 'a panic that ends the process', async () => {
  const { schism, folder } = await runWithPanic()
  const file = join(folder, 'history.jsonl')
  const last = JSON.parse(readFileSync(file, 'utf8').trim().split('\n').at(-1)!)
  const value = { kind: 'exit', node: 'n1', exitCode: 2, hasFatalError: true }
  appendFileSync(file, `${JSON.stringify({ ...last, index: last.index + 1, value })}\n`)
  return (await schism('check', folder)).exitCode
})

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
