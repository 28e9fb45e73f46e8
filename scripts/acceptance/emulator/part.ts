/** A part of the acceptance whose checks each run some tests in an emulated machine. */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import type { Part } from '../part.ts'
import { digest, root } from '../sources.ts'

const TESTS = globSync('{harness/backends,harness/cli,nemesis,scripts/acceptance}/**/*.test.ts', { cwd: root }).map(
  (file) => join(root, file),
)

/** The test files that these arguments name. */
const listTests = (args: readonly string[]): readonly string[] =>
  TESTS.filter((file) => args.some((word) => word.endsWith('.test.ts') && file.replaceAll('\\', '/').endsWith(word)))

/**
 * @param name also that of the folder with the machine's `main.ts`
 * @param checks the arguments of that script, by the name of the check
 */
export const defineMachinePart = (name: string, checks: Readonly<Record<string, readonly string[]>>): Part => ({
  name,
  runsAlone: true,
  checks: Object.entries(checks).map(([check, args]) => ({
    name: check,
    digest: digest(listTests(args), args),
    run: async ({ exec }) => {
      const script = join(import.meta.dirname, '..', name, 'main.ts')
      const { exitCode, stdout } = await exec([process.execPath, '--import', 'tsx', script, ...args])
      return { passed: exitCode === 0, note: stdout.trim() }
    },
  })),
})
