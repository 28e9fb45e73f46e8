import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { planProgramSandbox } from './program-sandbox.ts'
import { runSupervised } from './testing/supervised.ts'

/** Creates a home folder with a runtime, a setting and a project. */
const createUser = (name: string, project: string) => {
  const home = join(mkdtempSync(join(tmpdir(), 'sandbox-')), name)
  const files = {
    '.setting': 'from home\n',
    '.local/bin/ruby': '#!/bin/sh\nexec /bin/sh "$@"\n',
    [`${project}/node/main.sh`]: 'echo $0 $BUG; pwd; env | sort; cat ~/.setting; date +%N\n',
  }
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, path)), { recursive: true })
    writeFileSync(join(home, path), text, { mode: 0o755 })
  }
  const cwd = join(home, project)
  const shell = {
    HOME: home,
    USER: name,
    PATH: `${home}/.local/bin:/usr/bin:/bin`,
    RUBYLIB: `${cwd}/lib`,
    BUG: '1',
  }
  return { cwd, shell }
}

test('a program gives the same bytes in another folder, home and environment', async () => {
  const run = ({ cwd, shell }: ReturnType<typeof createUser>, more: NodeJS.ProcessEnv) => {
    const plan = planProgramSandbox(['ruby', `${cwd}/node/main.sh`], cwd, { ...shell, ...more })
    // Without the host's folders, the program can reach its files only at their new paths.
    const mounts = plan.mounts.filter(([source, target]) => source !== target)
    return runSupervised(plan.argv, { ...plan, mounts })
  }
  const first = await run(createUser('al', 'a'), {})
  const second = await run(createUser('bernadette', 'work/long name'), {
    LANG: 'de_DE',
    TZ: 'Asia/Tokyo',
    TOKEN: 'x',
  })
  expect(first.output).toMatch(/^\/schism\/project\/node\/main.sh 1\n.*from home/s)
  expect(second).toEqual(first)
})

test.each([
  ['names only a runtime and a module', ['/usr/bin/python3', '-m', 'node']],
  ['ends with a file outside the project', ['sh', 'node/main.sh', '/etc/passwd']],
])('a command that %s keeps its folder and its variables', (_, argv) => {
  const { cwd, shell } = createUser('al', 'a')
  const plan = planProgramSandbox(argv, cwd, shell)
  expect(plan).toMatchObject({
    argv,
    folder: '/schism/project',
    variables: { passed: ['BUG', 'RUBYLIB'] },
  })
  expect(plan.mounts).toContainEqual([cwd, '/schism/project'])
})

test('a program gets the variables of the modules that it imports, and the others are listed', () => {
  const { cwd, shell } = createUser('al', 'a')
  const modules = {
    'node/main.sh': '. ../lib/settings.sh',
    'lib/settings.sh': '. deep/mode.sh',
    'lib/deep/mode.sh': 'echo $MODE',
    'tools/other.sh': 'echo $TOKEN',
  }
  for (const [path, text] of Object.entries(modules)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true })
    writeFileSync(join(cwd, path), text)
  }
  const { variables } = planProgramSandbox(['node/main.sh'], cwd, {
    ...shell,
    MODE: '1',
    TOKEN: '2',
  })
  expect(variables).toEqual({ passed: ['MODE', 'RUBYLIB'], withheld: ['BUG', 'TOKEN'] })
})

test.each(['address', 'thread'])('a program runs with -fsanitize=%s', async (sanitizer) => {
  const { cwd, shell } = createUser('al', 'a')
  writeFileSync(join(cwd, 'main.c'), 'int puts(const char *); int main(void) { puts("ok"); }')
  execFileSync('cc', [`-fsanitize=${sanitizer}`, '-o', 'main', 'main.c'], { cwd })
  const plan = planProgramSandbox(['./main'], cwd, shell)
  const mounts = plan.mounts.filter(([source, target]) => source !== target)
  expect(await runSupervised(plan.argv, { ...plan, mounts })).toMatchObject({
    output: 'ok\n',
    exit: 0,
  })
})
