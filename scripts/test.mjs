/** `npm test`: sets up what is missing, then runs the tests named, or all of them. */
import { run, setUp } from './setup.mjs'

await setUp()
run(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...process.argv.slice(2)])
