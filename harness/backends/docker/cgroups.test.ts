import { expect, it } from 'vitest'
import { showsController } from './cgroups.ts'
import { parseCgroupStats, parseCpuUse } from './resources.ts'

it('cgroup v1 and v2 values are parsed by file and key', () => {
  const text = [
    'cpu cpu.cfs_quota_us 5000',
    'cpu cpu.stat nr_throttled 3',
    'memory memory.stat total_inactive_file 4096',
    'unified cpu.max 2000 100000',
    'unified memory.max max',
    'unified memory.events oom_kill 1',
    '',
  ].join('\n')
  expect([...parseCgroupStats(text)]).toEqual([
    ['cpu.cfs_quota_us', 5000],
    ['cpu.stat nr_throttled', 3],
    ['memory.stat total_inactive_file', 4096],
    ['cpu.max 2000', 100000],
    ['memory.events oom_kill', 1],
  ])
})

it.each([
  ['cpu cpu.cfs_quota_us 5000\ncpu cpu.cfs_period_us 100000\ncpu cpu.stat nr_throttled 3', 0.05],
  ['unified cpu.max 2000 1000000\nunified cpu.stat nr_throttled 3', 0.002],
  ['cpu cpu.cfs_quota_us -1\ncpu cpu.cfs_period_us 100000\ncpu cpu.stat nr_throttled 3', undefined],
  ['unified cpu.max max 100000\nunified cpu.stat nr_throttled 3', undefined],
])('the CPU limit is read from %j', (text, cores) => {
  const limit = cores === undefined ? {} : { limitCores: cores }
  expect(parseCpuUse(parseCgroupStats(text))).toEqual({ throttled: 3, ...limit })
})

it.each([
  ['', []],
  ['freezer freezer.state THAWED\nblkio blkio.throttle.io_serviced Total 0', ['freezer', 'io']],
  ['unified cgroup.freeze 0\nunified memory.max max\nunified cgroup.controllers memory pids', ['freezer', 'memory']],
  ['unified cpu.max max 100000\nunified cgroup.controllers cpu io', ['cpu', 'io']],
])('a container with the readings %j has the controllers %j', (readings, controllers) => {
  const all = ['freezer', 'cpu', 'memory', 'io'] as const
  expect(all.filter((one) => showsController(readings, one))).toEqual(controllers)
})
