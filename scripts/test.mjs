/** `npm test`: installs and builds what is missing, then runs the named tests, or else the whole suite. */
import { run, setUp } from './setup.mjs'

// With --no-build, the caller has done the set-up.
const args = process.argv.slice(2).filter((arg) => arg !== '--no-build')
// A plain `npm test` runs a sample, so that it ends within five minutes. CI and named tests run in full.
const isPlain = args.length === 0 && process.env.CI !== 'true'
const env = { SCHISM_SHARE: process.env.SCHISM_SHARE ?? (isPlain ? '0.2' : '1') }

if (!process.argv.includes('--no-build')) await setUp()
run(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...args], { env })
