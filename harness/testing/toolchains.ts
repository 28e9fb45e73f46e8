/**
 * For tests of example programs in other languages, and for comparisons with other tools. CI does not install all of
 * them.
 */
import { execa, execaSync } from 'execa'
import type { TestContext } from 'vitest'

/** The start of the note of a test that lacks its toolchain. This is the only reason for a skip that CI accepts. */
export const LACKS_TOOLCHAIN = 'for lack of an optional toolchain'

/**
 * Skips the test unless the command succeeds. Finding the program is not enough, because it may be a version manager's
 * shim.
 */
export const requireToolchain = async ({ skip }: TestContext, command: string): Promise<void> => {
  const { failed } = await execa(command, { shell: true, reject: false })
  skip(failed, `${LACKS_TOOLCHAIN}: \`${command}\` fails`)
}

let python: string | undefined

/** The path of Python itself. A version manager's shim would start a dozen shells in each run. */
export const locatePython = (): string => {
  python ??= execaSync('python3', ['-c', 'import sys; print(sys.executable)']).stdout
  return python
}
