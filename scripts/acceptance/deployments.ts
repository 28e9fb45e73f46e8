/** Checks the ways to deploy schism that need root and take minutes. */
import type { Check, Part } from './part.ts'

const runScript = (name: string, argv: readonly string[]): Check => ({
  name,
  run: async ({ exec }) => {
    const { exitCode } = await exec(argv)
    return { passed: exitCode === 0, note: `exit code ${exitCode}` }
  },
})

export const deployments: Part = {
  name: 'deployments',
  // `schism clean` also removes unnamed images and cached disks, which another check may be about to use.
  runsAlone: true,
  checks: [
    runScript('two controllers', [process.execPath, 'scripts/acceptance/two-controllers.mjs']),
    runScript('swarm stack', ['bash', 'scripts/acceptance/check-stack.sh']),
  ],
}
