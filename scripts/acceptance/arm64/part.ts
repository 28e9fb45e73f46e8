/** The tests of virtual time on arm64, in QEMU. No real processor of that kind, and so no Mac, takes part. */
import { defineMachinePart } from '../emulator/part.ts'
import type { Part } from '../part.ts'

const listFiles = (...names: readonly string[]) => names.map((name) => `${name}.virtual-time.test.ts`)

/** These tests take minutes, because the supervisor steps through 20,000 instructions of each loop. */
const LOOPS = 'would spin|a thread that loops'

/**
 * The arguments of `main.ts`. The tests of disks and the hunts start thousands of processes, for logic that is the
 * same on every processor. So only a sample of them runs here.
 */
const CHECKS = {
  'system calls and isolation': [
    'plain',
    ...listFiles('calls', 'supervisor', 'clocks', 'isolation', 'program-sandbox'),
    '-t',
    `^(?!.*(${LOOPS}))`,
  ],
  loops: ['plain', ...listFiles('calls'), '-t', LOOPS],
  snapshots: ['recent', ...listFiles('snapshots')],
  'Go, Node, Python, Redis and etcd': ['plain', 'programs.acceptance.test.ts'],
  'jails and networks': ['plain', ...listFiles('confinement', 'jail', 'network')],
  'a sample of disks': ['plain', ...listFiles('disks'), '-t', 'sync: (rename|aio)'],
  'a sample of probes': [
    'plain',
    ...listFiles('place-tables', 'preemption'),
    '-t',
    'place (in|has)|no place|has moved|(ids-go correct|spin-lock) survives',
  ],
}

export const arm64: Part = defineMachinePart('arm64', CHECKS)
