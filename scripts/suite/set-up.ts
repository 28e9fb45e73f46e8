/** Runs before every test file. */
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { tuneV8 } from '../../harness/base/compiler.ts'
import { forgetSecrets } from '../../harness/base/secrets.ts'
import { chooseSeed } from './seed.ts'

tuneV8()
forgetSecrets()
// Forked processes would inherit the flags that suit this long-lived one.
process.execArgv = []
fc.configureGlobal({ seed: chooseSeed(expect.getState().testPath!) })
