/** The matrix of `schism ci`: each workload with each combination of faults. */
import type { CiOptions } from 'schism'

export default {
  runs: [
    {
      system: './etcd.ts',
      workload: ['./versioned.ts', 'list-append'],
      faults: ['partition'],
      backend: 'virtual-time',
      timeLimit: '10s',
      rate: 20,
      seeds: [1],
    },
  ],
} satisfies CiOptions
