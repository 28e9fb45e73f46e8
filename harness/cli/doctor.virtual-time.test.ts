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

test.each([
  ['AppArmor', 'kernel/apparmor_restrict_unprivileged_userns', 1, 'kernel.apparmor_restrict_unprivileged_userns=0'],
  ['the kernel', 'user/max_user_namespaces', 0, 'user.max_user_namespaces=15000'],
])('doctor names the remedy if %s forbids user namespaces', async (owner, file, value, remedy) => {
  // The limit denies the namespace, and a folder in place of the kernel's settings shows the cause. Both are private.
  const script = `echo 0 > /proc/sys/user/max_user_namespaces && mount -t tmpfs settings /proc/sys &&
    mkdir /proc/sys/kernel /proc/sys/user && echo ${value} > /proc/sys/${file} &&
    exec setpriv --bounding-set=-all node "$0" doctor --json`
  const { stdout } = await execa('unshare', ['--map-root-user', '--mount', 'sh', '-c', script, SCHISM], {
    env: { DOCKER_HOST: 'unix:///missing' },
    reject: false,
  })
  expect(JSON.parse(stdout).support).toContainEqual({
    name: 'virtual-time',
    state: 'limited',
    says: expect.stringContaining(`${owner} forbids user namespaces: allow them with "sudo sysctl -w ${remedy}"`),
  })
})
