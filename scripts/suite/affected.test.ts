import { expect, test } from 'vitest'
import { selectAffected } from './affected.ts'
import { estimateSecondsLeft } from './durations.ts'

const files: Readonly<Record<string, string>> = {
  'checkers/set.ts': "import { a } from './core.ts'\n// See docs/index.md.",
  'checkers/set.test.ts': "import { set } from './set.ts'",
  'harness/build.ts': "const sources = join(here, 'supervisor')",
  'harness/build.test.ts': "import { build } from './build.ts'",
  'harness/testing/command.ts': "const built = '../../dist/packed/main.js'",
  'harness/cli.test.ts': "import { commandIn } from './testing/command.ts'",
  'harness/guide.test.ts': "const page = join(root, 'docs', name)",
  'harness/package.test.ts': "symlinkSync(root, join(project, 'node_modules/schism'), 'checkers')",
  'scripts/suite/set-up.ts': "import { chooseSeed } from './seed.ts'",
}
const tests = Object.keys(files).filter((file) => file.endsWith('.test.ts'))

test.each([
  ['checkers/core.ts', ['set', 'cli', 'package']],
  ['checkers/set.test.ts', ['set']],
  ['nemesis/process/kill.ts', ['cli', 'package']],
  ['harness/supervisor/jails.c', ['build', 'cli', 'package']],
  ['harness/testing/command.ts', ['cli']],
  ['docs/index.md', ['guide']],
  ['LICENSE', []],
  ['package-lock.json', ['set', 'build', 'cli', 'guide', 'package']],
  ['scripts/suite/seed.ts', ['set', 'build', 'cli', 'guide', 'package']],
])('a change of %s affects the tests %j', (changed, expected) => {
  const affected = selectAffected(tests, [changed], (file) => files[file] ?? '')
  expect(affected.map((file) => /(\w+)\.test/.exec(file)![1])).toEqual(expected)
})

test('the time left follows from the recorded work that is done, running files included', () => {
  const progress = [Infinity, 10, 0].map((ranS) => ({ estimateS: 20, ranS }))
  expect(estimateSecondsLeft(progress, 60)).toBe(60)
})
