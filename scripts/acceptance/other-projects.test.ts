import { expect, test } from 'vitest'
import { judgeReplay, parseReplay } from './other-projects.ts'

const SCRIPT = 'cd discoveries/store\nnpm install\nnpx schism replay lost-write\n'
const PAGE = ['```sh', `${SCRIPT}\`\`\``, '', '```text', 'read 1 at … although 2 was written', '```']
const replay = parseReplay(PAGE.join('\n'))!

test('a page gives the commands and the quoted output of its replay', () => {
  expect(replay).toEqual({
    script: SCRIPT,
    quotes: ['read 1 at', 'although 2 was written'],
  })
})

test.each([
  ['the quoted violation', 1, 'VIOLATION read 1 at 3 s, although 2\n   was written', true],
  ['another violation', 1, 'VIOLATION the store crashed', false],
  ['a failed installation', 1, '', false],
  ['an interrupted run', 130, 'VIOLATION read 1 at 3 s, although 2 was written', false],
])('only the quoted violation passes a replay: %s', (_, exitCode, stdout, passed) => {
  expect(judgeReplay(replay, { exitCode, stdout, stderr: '' }).passed).toBe(passed)
})
