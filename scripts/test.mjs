/** `npm test`: installs and builds what is missing, then runs the named tests, or else the whole suite. */
import { run, setUp } from './setup.mjs'

// With --no-build, the caller has done the set-up.
const args = process.argv.slice(2).filter((arg) => arg !== '--no-build')
// A plain `npm test` runs a sample, so that it ends within five minutes. Named tests run in full.
const env = { SCHISM_SUITE: process.env.SCHISM_SUITE ?? (args.length === 0 ? 'quick' : 'full') }

if (!process.argv.includes('--no-build')) await setUp()
run(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...args], { env })
