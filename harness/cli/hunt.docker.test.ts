/** A hunt in containers: etcd's serializable reads are stale at a member that is cut off. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const store = mkdtempSync(join(tmpdir(), 'schism-hunt-'))
afterAll(() => rmSync(store, { recursive: true }))

test('finds a violation, and stores its run as a finding', async () => {
  const asked =
    'hunt etcd --workload register -o reads=serializable --promise linearizable --faults partition ' +
    '--nodes 3 --time-limit 10 --backend docker --shrink-runs 3'
  const { stdout, stderr, exitCode } = await execa(
    'node',
    [join(root, 'bin/schism.mjs'), ...asked.split(' '), '--seeds', '1..10', '--json', '--store', store],
    { reject: false },
  )
  expect([exitCode, stderr]).toEqual([1, ''])
  const { folder, hunt, results, coverage } = JSON.parse(stdout)
  expect(results[0].anomalies[0].checker).toBe('linearizable')
  expect(hunt.after.episodes).toBeLessThanOrEqual(hunt.before.episodes)
  expect(coverage.messages).toHaveProperty('ok')
  const { command, backend } = JSON.parse(readFileSync(join(folder, 'run.json'), 'utf8'))
  expect([backend, command]).toEqual(['docker', expect.stringContaining('schism replay ')])
})
