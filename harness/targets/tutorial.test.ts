/**
 * Follows docs/tutorials/find-and-fix-a-bug.md in a terminal, and compares the visible text with the output on the
 * page.
 */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { WITHOUT_ISOLATION } from '../testing/built.ts'
import { runInTerminal } from '../testing/terminal.ts'

const root = join(import.meta.dirname, '../..')
const cwd = createTestFolder()

const squeeze = (text: string): string => text.replaceAll(/\s+/g, ' ').trim()

/** Runs a command, checks the exit code that its comment names (0 by default), and returns its output. */
const runCommand = async (command: string): Promise<string> => {
  const expected = Number(/# exit code (\d+)/.exec(command)?.[1] ?? 0)
  const line = command
    .replace(/^npx /, 'node_modules/.bin/')
    // On a busy machine, the default time limit would end the minimization at a different run.
    .replace(' shrink ', ' shrink --shrink-runs 100000 ')
  const env = { ...WITHOUT_ISOLATION, GITHUB_ACTIONS: '', XDG_STATE_HOME: join(cwd, 'state') }
  const { exitCode, text: all } = await runInTerminal(line, cwd, env)
  expect(exitCode, `${command}\n${all}`).toBe(expected)
  return all
}

const applyDiff = (path: string, diff: string): void => {
  const without = (sign: string) =>
    diff
      .split('\n')
      .filter((line) => !line.startsWith(sign))
      .map((line) => line.slice(1))
      .join('\n')
  const source = readFileSync(path, 'utf8')
  expect(source).toContain(without('+'))
  writeFileSync(path, source.replace(without('+'), without('-')))
}

/** The output must contain the shown parts in order. `…` stands for any text. */
const expectShown = (output: string, shown: string): void => {
  let rest = squeeze(output)
  for (const part of shown.split('…').map(squeeze)) {
    expect(rest).toContain(part)
    rest = rest.slice(rest.indexOf(part) + part.length)
  }
}

test('every command of the tutorial prints the output that the page shows', async () => {
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  symlinkSync(root, join(cwd, 'node_modules/schism'))
  symlinkSync(join(root, 'bin/schism.mjs'), join(cwd, 'node_modules/.bin/schism'))
  const page = readFileSync(join(root, 'docs/tutorials/find-and-fix-a-bug.md'), 'utf8')
  const blocks = [...page.matchAll(/^```(\w+) ?(\S*)\n([\s\S]*?)^```$/gm)]
  expect(blocks.filter(([, language]) => language === 'text')).toHaveLength(7)
  let output = ''
  for (const [, language, file = '', text = ''] of blocks) {
    if (language === 'sh') output = await runCommand(text)
    else if (language === 'text') expectShown(output, text)
    else if (language === 'diff') applyDiff(join(cwd, file), text)
    else writeFileSync(join(cwd, file), text)
  }
})
