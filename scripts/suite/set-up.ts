/** Runs before every test file. */
import fc from 'fast-check'
import { expect } from 'vitest'
import { delayOptimization } from '../../harness/base/compiler.ts'
import { chooseSeed } from './seed.ts'

delayOptimization()
fc.configureGlobal({ seed: chooseSeed(expect.getState().testPath!) })
