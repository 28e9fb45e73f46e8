/** Tunes V8's optimizing compiler for processes that run much code briefly. */
import { setFlagsFromString } from 'node:v8'

/**
 * Makes Node 20 wait about seven times as long before it optimizes a function. With its default, compiling takes a
 * third of the processor time of a short simulation (`harness/testing/digests.mjs`). Later versions have a cheaper
 * compiler for warm code, and lack this flag.
 */
export const delayOptimization = (): void => {
  if (process.versions.v8.startsWith('11.')) setFlagsFromString('--interrupt-budget=500000')
}
