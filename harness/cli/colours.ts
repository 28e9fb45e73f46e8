/**
 * Decides once, before any output, whether to use colours: `--color` and `--no-color` first, then FORCE_COLOR, then
 * NO_COLOR (no-color.org; chalk ignores it), otherwise as the terminal supports. The result is stored in FORCE_COLOR,
 * so that worker threads use it too.
 */

/** The new value of FORCE_COLOR; undefined leaves the decision to the terminal. */
export const chooseForceColor = (
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): string | undefined => {
  const options = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv
  const asked = options.findLast((word) => word === '--color' || word === '--no-color')
  if (asked !== undefined) return asked === '--color' ? '1' : '0'
  if (env.FORCE_COLOR !== undefined) return env.FORCE_COLOR
  return (env.NO_COLOR ?? '') === '' ? undefined : '0'
}
