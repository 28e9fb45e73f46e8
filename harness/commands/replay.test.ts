import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const cwd = createTestFolder()
const schism = commandIn({ cwd })
const file = join(cwd, 'finding.json')
const edit = (fields: object): void =>
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...fields }))
const replayFix = (...more: readonly string[]) =>
  schism('replay', 'finding.json', '-o', 'bug=none', '--jobs=1', ...more)

test('a finding is saved with its measurement, and without one it is unknown until a line accepts that', async () => {
  const shipped = join(import.meta.dirname, '../../corpus/findings/raft/RA4')
  await schism('shrink', shipped, '--shrink-runs=0', '--jobs=1', '--keep', 'finding.json')
  expect(JSON.parse(readFileSync(file, 'utf8')).measured).toEqual({ violations: 8, runs: 8 })

  edit({ measured: undefined })
  const unknown = await replayFix('--junit', 'junit.xml')
  expect(unknown.stdout).toMatch(/^UNKNOWN .*has no measurement.*\n.*finding\.json: "acceptNotSeen": "REASON",\n/)
  expect(unknown.exitCode).toBe(2)
  expect(readFileSync(join(cwd, 'junit.xml'), 'utf8')).toContain('cannot tell whether it is fixed')

  edit({ acceptNotSeen: 'read the fix' })
  const accepted = await replayFix('--json')
  expect(JSON.parse(accepted.stdout).excuses).toMatchObject([{ name: 'accepted-not-seen', detail: 'read the fix' }])
  expect(accepted.exitCode).toBe(0)
})
