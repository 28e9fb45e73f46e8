/**
 * Replays the discoveries in projects that schism does not ship. Such a project has a folder in discoveries/.
 * The page of each discovery gives the commands that replay its finding, and quotes their output.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Finished, Outcome, Part } from './part.ts'
import { digest, root } from './sources.ts'

export interface Replay {
  /** The project's folder, relative to the repository. */
  readonly folder: string
  /** Commands for bash. */
  readonly script: string
  /** The texts that the commands must print. */
  readonly quotes: readonly string[]
}

const VIOLATION_EXIT_CODE = 1

/** What the commands leave in a project's folder. Git ignores the same names. */
const GENERATED = ['node_modules', 'package-lock.json', 'results', '__pycache__']

/** The console wraps its lines at other places than a page does. */
const unwrap = (text: string): string => text.replaceAll(/\s+/g, ' ').trim()

/** Finds the commands that enter a project's folder, and the output after them. There, `…` stands for any text. */
export const parseReplay = (page: string): Replay | undefined => {
  const [, script, folder, output] = /```sh\n(cd (discoveries\/\S+)\n.*?)```.*?```text\n(.*?)```/s.exec(page) ?? []
  if (!script || !folder || !output) return undefined
  return { folder, script, quotes: output.split(/[\n…]/).map(unwrap).filter(Boolean) }
}

/** A replay passes only with the violation that its page quotes. A failed installation also exits with 1. */
export const judgeReplay = ({ quotes }: Replay, { exitCode, stdout }: Finished): Outcome => {
  const missing = ['VIOLATION', ...quotes].find((quote) => !unwrap(stdout).includes(quote))
  if (missing !== undefined) return { passed: false, note: `the output lacks "${missing}"` }
  const passed = exitCode === VIOLATION_EXIT_CODE
  return { passed, note: passed ? 'replayed' : `exit code ${exitCode}` }
}

/** Leaves out the pages, so that a change of their prose does not outdate a check. */
const listProjectFiles = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => !name.startsWith('.') && !name.endsWith('.md') && !GENERATED.includes(name))
    .flatMap((entry) => {
      const path = join(folder, entry.name)
      return entry.isDirectory() ? listProjectFiles(path) : path
    })

/** @param pages the text of each discovery's page, by its name */
export const defineOtherProjects = (pages: ReadonlyMap<string, string>): Part => ({
  name: 'other-projects',
  checks: [...pages].flatMap(([page, text]) => {
    const replay = parseReplay(text)
    if (replay === undefined) return []
    return {
      name: `discovery ${page}`,
      digest: digest(listProjectFiles(join(root, replay.folder)), replay),
      run: async ({ exec }) => judgeReplay(replay, await exec(['bash', '-ec', replay.script])),
    }
  }),
})
