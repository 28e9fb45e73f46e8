/**
 * The command line. A command ends with conclusions or with an error, and `exitCodeOf` maps both to the exit code. No
 * error may escape: Node would exit with 1, which means "violation found".
 */
import {
  type Conclusion,
  conclusionFromReason,
  deriveConclusion,
  type ExitCode,
  exitCodeOf,
  INTERRUPTION,
  VALID,
} from '../../results/contracts/outcome.ts'
import { foldText } from '../../results/report/wrap.ts'
import { classifyError } from '../base/classify-error.ts'
import { Interrupted } from '../base/errors.ts'
import { UsageErrors } from '../base/input-errors.ts'
import { addPasswordsIn, addShellVariables } from '../base/secrets.ts'
import { chooseForceColor } from './colours.ts'
import { loadCommands } from './commands.ts'

/**
 * Runs a command, prints its output, and returns the exit code of the process. Never throws.
 * @param giveUp ends the process at the second Ctrl-C
 */
export const runCommandLine = async (argv: readonly string[], giveUp: (code: ExitCode) => void): Promise<ExitCode> => {
  using interrupts = new Interrupts(giveUp)
  try {
    return exitCodeOf(await carryOut(toStandardWords(argv), interrupts))
  } catch (error) {
    return exitCodeOf([reportError(error, argv.includes('--verbose'))])
  }
}

/** Replaces other spellings: `help test`, `version` and `-v`. */
const toStandardWords = (argv: readonly string[]): readonly string[] => {
  const [first = '', second] = argv
  if (first === 'help' && second?.startsWith('-') === false) return [second, '--help']
  return second === undefined && ['version', '-v', '-V'].includes(first) ? ['--version'] : argv
}

const carryOut = async (argv: readonly string[], interrupts: Interrupts): Promise<readonly Conclusion[]> => {
  const force = chooseForceColor(argv, process.env)
  if (force !== undefined) process.env.FORCE_COLOR = force
  if (process.stdout.isTTY) process.env.COLUMNS = String(process.stdout.columns)
  addShellVariables(process.env)
  for (const word of argv) addPasswordsIn(word)
  // This import comes after the colour settings, because chalk reads FORCE_COLOR once, when it is loaded.
  const { guardOutput } = await import('../base/output-guard.ts')
  guardOutput()
  const name = argv.find((word) => !word.startsWith('-'))
  const asksForHelp = argv.includes('--help') || argv.includes('-h')
  if (argv.length === 0 || name === 'help' || (name === undefined && asksForHelp)) {
    const text = (await import('./overview.ts')).formatOverview()
    if (argv.length > 0) console.log(text)
    else console.error(text)
    return [argv.length > 0 ? VALID : conclusionFromReason('usage', 'expected a command')]
  }
  const known = argv[0] === '--version' ? [] : await loadCommands(name)
  const [command] = known.length === 1 ? known : []
  const end = command?.takesCommand ? argv.indexOf('--') : -1
  const own = end < 0 ? argv : argv.slice(0, end)
  if (command && own.includes('-h')) {
    console.log((await import('./short-help.ts')).formatShortHelp(command))
    return [VALID]
  }
  const signal = interrupts.listen(command?.interrupted)
  return (await import('./parser.ts')).parseAndRun(own, known, signal, end < 0 ? undefined : argv.slice(end + 1))
}

/**
 * The first Ctrl-C aborts the run: it heals faults, checks the history and removes the cluster. The second ends the
 * process at once.
 */
class Interrupts {
  private readonly controller = new AbortController()
  private interruptMessage =
    'interrupted: healing faults, checking the history and removing the cluster (press Ctrl-C again to quit now)'

  constructor(private readonly giveUp: (code: ExitCode) => void) {}

  listen(says = this.interruptMessage): AbortSignal {
    this.interruptMessage = says
    process.on('SIGINT', this.interrupt)
    process.on('SIGTERM', this.interrupt)
    process.on('SIGHUP', this.hangUp)
    return this.controller.signal
  }

  [Symbol.dispose](): void {
    process.off('SIGINT', this.interrupt)
    process.off('SIGTERM', this.interrupt)
    process.off('SIGHUP', this.hangUp)
  }

  /**
   * The terminal has closed, but faults must still be healed. SIGHUP often arrives twice, so it never forces an exit.
   */
  private readonly hangUp = (): void => {
    for (const output of [process.stdout, process.stderr]) output.on('error', () => {})
    this.controller.abort(new Interrupted())
  }

  private readonly interrupt = (): void => {
    if (this.controller.signal.aborted) {
      console.error('schism: stopped at once; "schism clean" removes leftover containers')
      this.giveUp(exitCodeOf([deriveConclusion([INTERRUPTION])]))
      return
    }
    console.error(foldText(`schism: ${this.interruptMessage}`))
    this.controller.abort(new Interrupted())
  }
}

const reportError = (error: unknown, isVerbose: boolean): Conclusion => {
  const reason = classifyError(error)
  const what = reason.code === 'bug' ? 'internal error (a bug in schism): ' : ''
  const lines = error instanceof UsageErrors ? error.lines.map((line) => classifyError(line).message) : [reason.message]
  if (reason.code !== 'interrupted') for (const line of lines) console.error(foldText(`schism: ${what}${line}`))
  if (isVerbose && error instanceof Error) console.error(error)
  return deriveConclusion([reason])
}
