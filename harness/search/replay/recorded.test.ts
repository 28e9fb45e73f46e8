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
