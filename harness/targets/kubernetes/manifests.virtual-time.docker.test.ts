/** Kubernetes manifests on virtual time, through the command line. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { writeExample } from './testing/example.ts'

const SCHISM = join(import.meta.dirname, '../../../bin/schism.mjs')
const OPTIONS = `--compose all.yaml --service web,caller --client-service web-0 --client http --workload set
  --plan plan.json --time-limit 3 --rate 20 --seed 1 --backend virtual-time --store runs`

const runExample = async (port: number) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-manifests-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  writeFileSync(join(cwd, 'all.yaml'), writeExample(port))
  const episodes = [{ at: 1, for: 0.5, fault: 'kill', plan: { targets: 'web' } }]
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  const argv = [SCHISM, 'test', ...OPTIONS.split(/\s+/)]
  const { all, exitCode } = await execa('node', argv, { cwd, all: true, reject: false })
  const readLog = (pod: string): string => {
    const run = readdirSync(join(cwd, 'runs')).find((name) => /^\d/.test(name))!
    return readFileSync(join(cwd, 'runs', run, 'logs', `${pod}.log`), 'utf8')
  }
  return { all, exitCode, readLog }
}

test('pods start with their init containers, names, mapped ports and restarts, and keep their claims through a kill', async () => {
  const { all, exitCode, readLog } = await runExample(80)
  expect(exitCode, all).toBe(0)
  expect(readLog('web-1').match(/init saw web-1 web-1.peers.default.svc.cluster.local at 10.0.0.2/g)).toHaveLength(2)
  expect(readLog('caller')).toMatch(/crashed.*connected/s)
  expect(readLog('check')).toMatch(/Connection refused.*checked/s)
})
