import { expect, test } from 'vitest'
import { findRunArgument } from './find-run.ts'
import { loadRecordedRun } from './recorded.ts'

test.each([
  ['etcd-watch-goes-back', {}, 'docker'],
  ['etcd-stale-read', {}, 'virtual-time'],
  ['etcd-stale-read', { backend: 'docker' }, 'docker'],
] as const)('the known bug %s with %o runs on %s', async (name, changes, backend) => {
  const { run } = await loadRecordedRun(findRunArgument('no-store', name), changes, {})
  expect(run.backend).toBe(backend)
})

test('a violation of the control is not headed by the title of the known bug', async () => {
  const found = findRunArgument('no-store', 'mariadb-lost-update')
  const bug = await loadRecordedRun(found, {}, {})
  const control = await loadRecordedRun(found, { isControl: true }, {})
  expect(bug.run.title?.text).toContain('two transactions read a balance')
  expect(control.run.title).toBeUndefined()
})
