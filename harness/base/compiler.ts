/** Tunes V8 for processes that run much code briefly. */
import { availableParallelism } from 'node:os'
import { setFlagsFromString } from 'node:v8'

/** Call it before most modules are loaded. */
export const tuneV8 = (): void => {
  // A running process cannot get the `V8_OPTIONS` of `platform.ts`, but it can grow to that size in one step.
  setFlagsFromString('--semi-space-growth-factor=32')
  // On a small machine, the collector's threads only take the cores of other runs.
  if (availableParallelism() <= 4) setFlagsFromString('--no-parallel-scavenge')
}
