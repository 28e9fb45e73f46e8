/** Follows a page of the docs: writes each file that it shows, and runs each command in its `sh` blocks. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect } from 'vitest'

/** A command of the page, or a file that it shows. */
interface Step {
  readonly file?: string
  readonly text: string
}

/** Parses a docs page into sections, and keeps those that contain steps. */
export const readGuide = (page: string) =>
  readFileSync(join(import.meta.dirname, '../../docs', page), 'utf8')
    .split(/^## /m)
    .flatMap((section) => {
      const steps = [...section.matchAll(/^```(?:sh|\w+ (\S+))\n([\s\S]*?)^```$/gm)].flatMap(
        stepsOf,
      )
      return steps.length === 0 ? [] : [{ title: section.split('\n')[0]!, steps }]
    })

const stepsOf = ([, file, text = '']: RegExpMatchArray): readonly Step[] =>
  file === undefined
    ? text
        .trim()
        .split('\n')
        .map((line) => ({ text: line }))
    : [{ file, text }]

/**
 * Writes a file or runs a command. A command must succeed, unless a comment such as `# exit code 1: lost` says otherwise.
 * @returns the working directory after the step
 */
export const runGuideStep = async ({ file, text }: Step, at: string): Promise<string> => {
  if (file !== undefined) {
    writeFileSync(join(at, file), text)
    return at
  }
  const [, code = '0', anomaly = 'lost|stale|too-low'] =
    /# exit code (\d+)(?:: (\S+))?$/.exec(text) ?? []
  const { exitCode, stdout, all, stdio } = await execa(
    'bash',
    ['-c', `${text}\ncode=$?\npwd >&3\nexit $code`],
    {
      cwd: at,
      reject: false,
      all: true,
      env: { NO_COLOR: '1' },
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    },
  )
  expect(exitCode, `${text}\n${all}`).toBe(Number(code))
  // The comment quotes the headline, or names the anomaly in the lines below it.
  const violation = new RegExp(`^VIOLATION (.*(${anomaly})|[^]*[( ](${anomaly})[,:])`)
  if (exitCode === 1) expect(stdout).toMatch(violation)
  if (text.includes(' test ') && exitCode === 0) expect(stdout).toMatch(/^VALID /)
  return String(stdio[3]).trim()
}
