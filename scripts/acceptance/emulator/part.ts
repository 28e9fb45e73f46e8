/** A part of the acceptance whose checks each run some tests in an emulated machine. */
import { join } from 'node:path'
import type { Part } from '../part.ts'

/**
 * @param name also that of the folder with the machine's `main.ts`
 * @param checks the arguments of that script, by the name of the check
 */
export const defineMachinePart = (name: string, checks: Readonly<Record<string, readonly string[]>>): Part => ({
  name,
  runsAlone: true,
  checks: Object.entries(checks).map(([check, args]) => ({
    name: check,
    run: async ({ exec }) => {
      const script = join(import.meta.dirname, '..', name, 'main.ts')
      const { exitCode, stdout } = await exec([process.execPath, '--import', 'tsx', script, ...args])
      return { passed: exitCode === 0, note: stdout.trim() }
    },
  })),
})
