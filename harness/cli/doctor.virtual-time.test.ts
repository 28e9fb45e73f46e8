/** A host that runs programs on virtual time, but no real systems. */
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'

const SCHISM = join(import.meta.dirname, '../../bin/schism.mjs')

test('doctor says so if only programs can run on virtual time', async () => {
  // A program's run needs one network namespace, and each machine another.
  const script = 'echo 1 > /proc/sys/user/max_net_namespaces && exec node "$0" doctor --json'
  const env = { DOCKER_HOST: 'unix:///missing' }
  const { stdout } = await execa('unshare', ['--map-root-user', 'sh', '-c', script, SCHISM], {
    env,
    reject: false,
  })
  expect(JSON.parse(stdout).support).toContainEqual({
    name: 'virtual-time',
    state: 'limited',
    says: expect.stringMatching(/^runs programs .* cannot run real systems here .*only in containers/),
  })
})
