/** Follows a page of the docs: writes each file that it shows, and runs each command in its `sh` blocks. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { split } from 'shlex'
import { expect } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import { commandIn } from './command.ts'
import { runInTerminal } from './terminal.ts'

/** A command of the page, or a file that it shows. */
interface Step {
  readonly file?: string
  readonly text: string
  /** Where the command runs. Default: in a shell, with its output in a pipe. */
  readonly place?: keyof typeof runners
}

/**
 * Parses a docs page into sections, and keeps those that contain steps. The commands of a tutorial run in a terminal.
 */
export const readGuide = (page: string) =>
  readFileSync(join(import.meta.dirname, '../../docs', page), 'utf8')
    .split(/^## /m)
    .flatMap((section) => {
      const steps = [...section.matchAll(/^```(?:sh|\w+ (\S+))\n([\s\S]*?)^```$/gm)]
        .flatMap(stepsOf)
        .map((step): Step => (page.startsWith('tutorials/') ? { ...step, place: 'terminal' } : step))
      return steps.length === 0 ? [] : [{ title: section.split('\n')[0]!, steps }]
    })

/** The steps of one section of a page. */
export const readGuideSection = (page: string, title: string): readonly Step[] => {
  const section = readGuide(page).find((one) => one.title === title)
  if (section === undefined) throw new Error(`docs/${page} has no section "${title}" with steps`)
  return section.steps
}

const stepsOf = ([, file, text = '']: RegExpMatchArray): readonly Step[] =>
  file === undefined
    ? text
        .trim()
        .split('\n')
        .map((line) => ({ text: line }))
    : [{ file, text }]

interface StepResult {
  readonly exitCode: number | undefined
  readonly stdout: string
  readonly all: string
  /** The working directory afterwards. */
  readonly cwd: string
}

const runInPipe = async (line: string, cwd: string): Promise<StepResult> => {
  const { exitCode, stdout, all, stdio } = await execa('bash', ['-c', `${line}\ncode=$?\npwd >&3\nexit $code`], {
    cwd,
    reject: false,
    all: true,
    env: { NO_COLOR: '1' },
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
  return { exitCode, stdout, all, cwd: String(stdio[3]).trim() }
}

const runOnTerminal = (line: string, cwd: string): Promise<StepResult> =>
  withTempFolder(async (folder) => {
    const file = join(folder, 'cwd')
    const { exitCode, text } = await runInTerminal(`${line}\ncode=$?\npwd >'${file}'\nexit $code`, cwd)
    // The progress comes before the result.
    const stdout = text.slice(Math.max(0, text.search(/^(VALID|VIOLATION) /m)))
    return { exitCode, stdout, all: text, cwd: readFileSync(file, 'utf8').trim() }
  })

const runInThisProcess = async (line: string, cwd: string): Promise<StepResult> => {
  if (!line.startsWith('npx schism ')) return runInPipe(line, cwd)
  const result = await commandIn({ cwd })(...split(line.replace(/ # .*/, '')).slice(2))
  return { ...result, all: `${result.stderr}\n${result.stdout}`, cwd }
}

const runners = { pipe: runInPipe, terminal: runOnTerminal, 'this process': runInThisProcess }

/**
 * Writes a file or runs a command. A command must succeed, unless a comment such as `# exit code 1: lost` says
 * otherwise.
 * @returns the working directory after the step
 */
export const runGuideStep = async ({ file, text, place }: Step, at: string): Promise<string> => {
  if (file !== undefined) {
    writeFileSync(join(at, file), text)
    return at
  }
  const [, code = '0', anomaly = 'lost|stale|too-low'] = /# exit code (\d+)(?:: (\S+))?$/.exec(text) ?? []
  // On a busy machine, the default time limit would end the minimization at a different run.
  const line = text.includes('--shrink') ? text : text.replace(' schism hunt ', '$&--shrink-runs 100000 ')
  const { exitCode, stdout, all, cwd } = await runners[place ?? 'pipe'](line, at)
  expect(exitCode, `${text}\n${all}`).toBe(Number(code))
  // The comment quotes the headline, or names the anomaly in the lines below it.
  const violation = new RegExp(`^VIOLATION (.*(${anomaly})|[^]*[( ](${anomaly})[,:])`)
  if (exitCode === 1) expect(stdout).toMatch(violation)
  if (text.includes(' test ') && exitCode === 0) expect(stdout).toMatch(/^VALID /)
  return cwd
}

/** All steps of a page, in their order. */
export const readSteps = (page: string) => readGuide(page).flatMap(({ steps }) => steps)

/** An empty project in which `npx schism` is this checkout's. */
export const createProject = (): string => {
  const folder = createTestFolder()
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  symlinkSync(join(import.meta.dirname, '../../bin/schism.mjs'), join(folder, 'node_modules/.bin/schism'))
  return folder
}
