/** A program finds a library outside its project by its RPATH, and that library loads another one beside it. */
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { execaSync } from 'execa'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { digestBuild } from './build-digest.ts'
import { listLibraries } from './in-engine/libraries.ts'
import { planProgramSandbox } from './program-sandbox.ts'

const root = realpathSync(createTestFolder({ 'project/start.sh': 'exec ./main', 'lib/empty': '' }))
const compile = (input, ...words) => execaSync('cc', ['-xc', '-', ...words], { cwd: root, input })
const compileLibrary = (name, text) =>
  compile(text, '-shared', '-fPIC', '-Wl,-rpath,$ORIGIN', '-o', `lib/lib${name}.so`)
const FRONT = '#include <dlfcn.h>\nint front(void) { return !dlopen("libback.so", RTLD_NOW); }'

const build = () => {
  compileLibrary('back', 'int back = 1;')
  compileLibrary('front', FRONT)
  const link = ['-Llib', '-lfront', `-Wl,-rpath,${root}/lib`]
  compile('int front(void); int main(void) { return front(); }', '-o', 'project/main', ...link)
}

test('both libraries belong to the build, also if a script starts the program', async () => {
  build()
  const digest = () => digestBuild({}, [], planProgramSandbox(['sh', 'start.sh'], join(root, 'project'), {}))
  // The digest covers the packages of this host too, which another process may be changing.
  await expect.poll(() => new Set([digest(), digest()]).size, { timeout: 60_000 }).toBe(1)
  const digests = [digest()]
  compileLibrary('front', `${FRONT} int more;`)
  digests.push(digest())
  compileLibrary('back', 'int back = 2;')
  digests.push(digest())
  expect(new Set(digests).size).toBe(3)
})

test('both libraries go into the engine', () => {
  build()
  const programs = [join(root, 'project/main')]
  const own = listLibraries(programs, { searched: programs }).filter((path) => path.startsWith(root))
  expect(own).toEqual([join(root, 'lib/libfront.so'), join(root, 'lib/libback.so')])
})
