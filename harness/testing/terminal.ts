/** Runs a command in a pseudo-terminal, as a user would. Colours and status lines exist only there. */
import xterm from '@xterm/headless'
import { execa } from 'execa'
import { expect } from 'vitest'
import { commandIn } from './command.ts'

/** Reports have this width in a pipe too. */
const COLUMNS = 100

/** Returns the text that a terminal shows after these bytes, with its scrollback. */
const render = async (bytes: string): Promise<string> => {
  const terminal = new xterm.Terminal({
    cols: COLUMNS,
    scrollback: 100_000,
    allowProposedApi: true,
  })
  await new Promise<void>((done) => terminal.write(bytes, done))
  const screen = terminal.buffer.active
  const rows = Array.from({ length: screen.length }, (_, nth) => screen.getLine(nth)!)
  const parts = rows.map((row) => `${row.isWrapped ? '' : '\n'}${row.translateToString(true)}`)
  return parts.join('').trim()
}

/** The folder of the run whose report a command has printed. */
const REPORTED_RUN = /^report {5}(\S+)\/report\.html$/m

const trimLines = (text: string): string => text.replaceAll(/ +$/gm, '')

/**
 * Runs a line of bash in a colour terminal, and returns its exit code and the visible text. That text must have no
 * escape code. If it has the report of a run, that report must read as `schism show` prints it into a pipe.
 */
export const runInTerminal = async (line: string, cwd: string, env: NodeJS.ProcessEnv = {}) => {
  const command = `stty cols ${COLUMNS} rows 50; exec bash -c "$SCHISM_TEST_LINE"`
  const script =
    process.platform === 'linux' ? ['-qefc', command, '/dev/null'] : ['-q', '/dev/null', 'sh', '-c', command]
  // With `CI`, chalk would not look at the terminal.
  const { NO_COLOR: _, FORCE_COLOR: __, CI: ___, ...own } = process.env
  const { exitCode, stdout } = await execa('script', script, {
    cwd,
    stdin: 'ignore',
    reject: false,
    extendEnv: false,
    env: { ...own, ...env, SHELL: '/bin/sh', TERM: 'xterm-256color', SCHISM_TEST_LINE: line },
  })
  const text = trimLines(await render(stdout))
  expect(text, line).not.toMatch(/\\u001b|\\x1b|\[\d+m/)
  const [, run] = REPORTED_RUN.exec(text) ?? []
  if (run !== undefined) {
    expect(stdout, 'a report has colours').toContain('\u001b[1m')
    const piped = await commandIn({ cwd })('show', run)
    // A command may put lines of its own between the blocks.
    for (const block of trimLines(piped.stdout).split('\n\n')) expect(text, line).toContain(block)
  }
  return { exitCode, text }
}
