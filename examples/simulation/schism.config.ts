/** `npx schism ci` replays every saved violation in `findings/`, and then runs two more seeds. */
import type { CiOptions } from 'schism'

export default {
  findings: 'findings',
  runs: [
    { system: './tokens.ts', faults: 'dead-battery', backend: 'sim', timeLimit: '5s', seeds: 2 },
  ],
} satisfies CiOptions
