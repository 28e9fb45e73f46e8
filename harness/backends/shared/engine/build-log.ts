/**
 * Extracts the failed step and its error lines from a build log. Builders interleave stdout and stderr in any order, so
 * the last lines alone are not enough.
 */
import { stripVTControlCharacters } from 'node:util'
import { dropCutWord } from '../../../../results/report/text.ts'

/** Summarizes why a build failed in one sentence. */
export const findBuildError = (log: string): string => {
  const lines = selectFailedStep(stripVTControlCharacters(log))
    .split('\n')
    .map((line) => line.trim().replace(MISSING_FILE, '$1 not found'))
    .filter((line) => line !== '' && !NOISE.test(line))
  const output = lines.slice(lines.findLastIndex((line) => STEP.test(line)) + 1)
  const ended = output.map((line) => FAILED.exec(line)).findLast((one) => one !== null)
  const printed = output.filter((line) => !FAILED.test(line))
  const errors = printed.filter((line) => ERROR.test(line))
  const why = shorten(errors.length > 0 ? errors : printed.slice(-LINES)).join('; ')
  if (ended == null) return why || 'the builder gave no reason'
  const [, command = '', code] = ended
  const failed = `"${cut(command, 100)}" failed with exit code ${code}`
  return why === '' ? failed : `${why} (${failed})`
}

/**
 * BuildKit runs steps side by side, and begins each line with the number of its step. If no step has failed, as with a
 * syntax error, the reason is in its last line.
 */
const selectFailedStep = (log: string): string => {
  const [, step, reason] = /^(#\d+) ERROR: (.*)/m.exec(log) ?? []
  if (step === undefined) return /^#\d+ /m.test(log) ? (/^(?:ERROR: |failed to ).*/m.exec(log)?.[0] ?? log) : log
  const printed = Array.from(log.matchAll(new RegExp(`^${step} \\d+\\.\\d+ (.*)`, 'gm')), ([, line]) => line)
  return [...printed, reason].join('\n')
}

/** The classic builder and Podman print this before each step. */
const STEP = /^(?:\[\d+\/\d+\] )?Step \d+\/\d+ ?: /i
const NOISE = /^(?:---> |Removing intermediate container )/
/** Matches a builder's report of a failed command, and captures the command and its exit code. */
const FAILED =
  /(?:command|process|running) ['"[](?:\/bin\/sh -c )?(.*)['"\]](?: returned a non-zero code| did not complete successfully: exit code|: exit code): (\d+)/
/** BuildKit wraps this error in those of its cache, and some versions say it twice. */
const MISSING_FILE = /^(?:.*failed to (?:compute|calculate) .*: )?("[^"]+")(?::? not found)+$/
const ERROR =
  /^E: |\b(?:err(?:or)?s?\b|fatal|fail(?:ed|ure|s)?|panic|cannot|can't|could not|unable|not found|no such|denied|refused|invalid|missing|unresolved|undefined)/i

const LINES = 6

/** Keeps the first lines, which often name the cause, and the last ones, which often sum up. */
const shorten = (lines: readonly string[]): readonly string[] =>
  (lines.length <= LINES ? lines : [...lines.slice(0, LINES / 2), '…', ...lines.slice(-LINES / 2)]).map((line) =>
    cut(line),
  )

const cut = (line: string, maxLength = 200): string =>
  line.length <= maxLength ? line : `${dropCutWord(line.slice(0, maxLength - 1), line.slice(maxLength - 1))}…`
