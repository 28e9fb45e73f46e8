/** The faults of containers on cgroup v2, in QEMU. CI's machine has cgroup v1. */
import { defineMachinePart } from '../emulator/part.ts'
import type { Part } from '../part.ts'
import { FAULT_GROUPS } from './groups.ts'

export const cgroupV2: Part = defineMachinePart('cgroup-v2', {
  // A start of the machine takes minutes, so the tests of limits and of the OOM killer share this one.
  // The limit of open files needs no control group.
  doctor: [
    'toy',
    'cli/doctor.docker.test.ts',
    'docker/resources.docker.test.ts',
    '-t',
    '^(?!doctor misses|open files)',
  ],
  ...Object.fromEntries(
    Object.keys(FAULT_GROUPS).map((group) => [group, ['etcd', 'cgroup-v2/faults.acceptance.test.ts', '-t', group]]),
  ),
})
