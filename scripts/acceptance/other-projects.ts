/**
 * Replays the discoveries in projects that schism does not ship. Such a project has a folder in discoveries/.
 * The page of each discovery gives the commands that replay its finding, and quotes their output.
 */
import type { Finished, Outcome, Part } from './part.ts'

export interface Replay {
  /** Commands for bash. */
  readonly script: string
  /** The texts that the commands must print. */
  readonly quotes: readonly string[]
}

const VIOLATION_EXIT_CODE = 1

/** The console wraps its lines at other places than a page does. */
const unwrap = (text: string): string => text.replaceAll(/\s+/g, ' ').trim()

/** Finds the commands that enter a project's folder, and the output after them. There, `…` stands for any text. */
export const parseReplay = (page: string): Replay | undefined => {
  const [, script, output] = /```sh\n(cd discoveries\/\S+\n.*?)```.*?```text\n(.*?)```/s.exec(page) ?? []
  if (!script || !output) return undefined
  return { script, quotes: output.split(/[\n…]/).map(unwrap).filter(Boolean) }
}

/** A replay passes only with the violation that its page quotes. A failed installation also exits with 1. */
export const judgeReplay = ({ quotes }: Replay, { exitCode, stdout }: Finished): Outcome => {
  const missing = ['VIOLATION', ...quotes].find((quote) => !unwrap(stdout).includes(quote))
  if (missing !== undefined) return { passed: false, note: `the output lacks "${missing}"` }
  const passed = exitCode === VIOLATION_EXIT_CODE
  return { passed, note: passed ? 'replayed' : `exit code ${exitCode}` }
}

/** @param pages the text of each discovery's page, by its name */
export const defineOtherProjects = (pages: ReadonlyMap<string, string>): Part => ({
  name: 'other-projects',
  checks: [...pages].flatMap(([page, text]) => {
    const replay = parseReplay(text)
    if (replay === undefined) return []
    return {
      name: `discovery ${page}`,
      run: async ({ exec }) => judgeReplay(replay, await exec(['bash', '-ec', replay.script])),
    }
  }),
})
