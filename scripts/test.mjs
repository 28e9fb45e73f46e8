/**
 * `npm test`: installs and builds what is missing, then runs the tests that need no container and no browser.
 *
 *   --changed[=COMMIT]  only the tests that the changes since that commit can affect; default: the uncommitted changes
 *   --no-build          the caller has built schism
 *
 * Vitest gets all other arguments, such as a part of a path, or `--project=docker`.
 */
import { build, run } from './setup.mjs'

const given = process.argv.slice(2)
const changed = given.find((arg) => /^--changed(=|$)/.test(arg))
const args = given.filter((arg) => arg !== '--no-build' && arg !== changed)

if (!given.includes('--no-build')) build()
if (!args.some((arg) => arg.startsWith('--project'))) args.push('--project=unit')
if (changed !== undefined) {
  const { listAffectedTests } = await import('./suite/affected.ts')
  const files = listAffectedTests(changed.split('=')[1] ?? 'HEAD')
  if (files.length === 0) {
    console.log('The changes affect no test.')
    process.exit(0)
  }
  args.push('--passWithNoTests', ...files)
}
const { V8_OPTIONS } = await import('../dist/harness/base/platform.js')
// Vitest would also send colours into a pipe.
const colours = process.stdout.isTTY || process.env.FORCE_COLOR ? {} : { NO_COLOR: '1' }
const env = { ...colours, SCHISM_IS_BUILT: 'true' }
run(process.execPath, [...V8_OPTIONS, 'node_modules/vitest/vitest.mjs', 'run', ...args], { env })
