/** Runs each example of the table "Port a Jepsen suite" in docs/guides/coming-from.md. */
import { globSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { execa } from 'execa'
import { split } from 'shlex'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { startTestHosts } from '../backends/hosts/testing/ssh-hosts.ts'
import { pathInPackage } from '../base/version.ts'

const section = readFileSync(pathInPackage('docs/guides/coming-from.md'), 'utf8')
  .split(/^## /m)
  .find((one) => one.startsWith('Port a Jepsen suite'))!
const [base] = /^npx schism test .*/m.exec(section)!
const rows = [...section.matchAll(/^\| (.*) \| .* \|(.*)\|$/gm)].slice(2)
const examples = rows.flatMap(([, feature, cell]) => {
  const [, words, remark] = /`(.*)`(.*)/.exec(cell!) ?? []
  return words === undefined ? [] : [{ feature, words, isViolation: remark!.includes('violation') }]
})

const cwd = createTestFolder()
const env = { XDG_STATE_HOME: resolve(cwd, 'state') }
const schism = (...argv: readonly string[]) =>
  execa(process.execPath, [resolve(pathInPackage('bin/schism.mjs')), ...argv], { cwd, env, reject: false })

beforeAll(async () => expect((await schism('init', 'jepsen')).exitCode).toBe(0))

/** Virtual time repeats exactly, so it runs every example that it can. */
const chooseCluster = async (words: string): Promise<string> => {
  if (!words.includes('--hosts')) return `--backend ${words.includes('damage') ? 'docker' : 'virtual-time'}`
  const hosts = await startTestHosts(cwd)
  onTestFinished(async () => void (await hosts.remove()))
  return `--ssh-config ${hosts.sshConfig}`
}

test('only the feature that schism lacks has no example', () => {
  expect(rows.length - examples.length).toBe(1)
})

test.each(examples)('the example for $feature ends as documented', async ({ words, isViolation }) => {
  // The workload of an example replaces that of the command.
  const start = words.includes('--workload') ? base.replace(/ --workload \S+/, '') : base
  const line = words.startsWith('npx ') ? words : `${start} ${words} ${await chooseCluster(words)} --seed 1`
  const { exitCode, stdout, stderr } = await schism(...split(line).slice(2))
  expect(exitCode, `${stderr}\n${stdout}`).toBe(isViolation ? 1 : 0)
  if (words.includes('--keep-files')) expect(globSync('results/runs/*/files/n1/**/snap/db', { cwd })).not.toEqual([])
})
