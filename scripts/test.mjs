/** `npm test`: installs and builds what is missing, then runs the tests that need no container and no browser. */
import { build, run } from './setup.mjs'

// With --no-build, the caller has built schism.
const args = process.argv.slice(2).filter((arg) => arg !== '--no-build')

if (!process.argv.includes('--no-build')) build()
run(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', '--project', 'unit', ...args])
