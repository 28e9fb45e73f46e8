/** The faults of containers on cgroup v2, in QEMU. CI's machine has cgroup v1. */
import { defineMachinePart } from '../emulator/part.ts'
import type { Part } from '../part.ts'

export const cgroupV2: Part = defineMachinePart('cgroup-v2', {
  doctor: ['toy', 'cli/doctor.docker.test.ts'],
  'each fault': ['etcd', 'cgroup-v2/faults.acceptance.test.ts'],
  'limits and the OOM killer': ['toy', 'docker/resources.docker.test.ts'],
})
