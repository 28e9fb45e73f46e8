/** Tunes V8 for processes that run much code briefly. */
import { enableCompileCache } from 'node:module'
import { availableParallelism } from 'node:os'
import { setFlagsFromString } from 'node:v8'
import { tryOr } from '../../checkers/core/try-or.ts'
import { cacheFolder } from './cache-folder.ts'

/** Call it before most modules are loaded. */
export const tuneV8 = (): void => {
  // A running process cannot get the `V8_OPTIONS` of `platform.ts`, but it can grow to that size in one step.
  setFlagsFromString('--semi-space-growth-factor=32')
  // On a small machine, the collector's threads only take the cores of other runs.
  if (availableParallelism() <= 4) setFlagsFromString('--no-parallel-scavenge')
}

/**
 * Keeps the compiled code of the modules that load from now on. Node's default folder is one that all users share.
 * Without a folder to write to, the command only starts more slowly.
 */
export const cacheCompiledCode = (): void => {
  tryOr(undefined, () => enableCompileCache(cacheFolder('compiled')))
}
