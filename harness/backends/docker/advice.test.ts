import { expect, test } from 'vitest'
import { explainMissingAbility } from './advice.ts'

const linux = { isRootless: false, cgroup: 'v2', kernel: '6.1.0', system: 'Debian', host: 'pc' }
const usual = 'unix:///var/run/docker.sock'
const podmanMachine = 'unix:///tmp/podman/podman-machine-default-api.sock'

test.each([
  ['loss', {}, usual, 'run "sudo modprobe -a nft_numgen" on the engine\'s host'],
  ['loss', { host: 'colima' }, usual, 'run "colima ssh -- sudo modprobe -a nft_numgen"'],
  ['loss', { isRootless: true }, podmanMachine, 'run "podman machine ssh sudo modprobe'],
  ['loss', { system: 'Docker Desktop' }, usual, 'Docker Desktop provides the kernel'],
  ['loss', { system: 'Docker Desktop', kernel: '5.15-microsoft' }, usual, 'wsl --update'],
  ['cpu', {}, usual, 'needs a kernel with CONFIG_CFS_BANDWIDTH'],
  ['cpu', { isRootless: true, cgroup: 'v1' }, usual, 'needs cgroup v2'],
  ['disk-rate', { isRootless: true }, usual, 'let systemd delegate io'],
  ['volume', { isRootless: true }, usual, 'use an engine that runs as root'],
  ['volume', { isRootless: true }, podmanMachine, 'podman machine set --rootful'],
] as const)('the advice for %s on %j at %s is: %s', (ability, host, address, advice) => {
  expect(explainMissingAbility(ability, 'missing', { ...linux, ...host }, address)).toContain(advice)
})
