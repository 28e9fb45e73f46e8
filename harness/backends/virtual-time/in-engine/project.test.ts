import { join } from 'node:path'
import { execa } from 'execa'
import { afterEach, expect, test, vi } from 'vitest'
import { linkFolder, relativePath } from '../../../../results/platform.ts'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { loadSystem } from '../../../targets/resolve.ts'
import type { Target } from '../../backend.ts'
import { collectProject, pickVariables } from './project.ts'

afterEach(() => void vi.unstubAllEnvs())

const program = { spec: { system: 'own', userSystem: 'own' } } as Target

const listSent = async (root: string, words: readonly string[], target = program) => {
  const { set } = await collectProject(target, words, root)
  return [...set.files].flatMap(([path, found]) => (found.isFile() ? [relativePath(root, path)] : []))
}

test('a project is sent with the packages that it imports, and without caches and results', async () => {
  const root = createTestFolder({
    'src/node.mjs': "import 'used'\nimport 'schism/test'",
    'data.txt': '',
    '.git/config': '',
    'target/CACHEDIR.TAG': '',
    'results/runs/.schism-output': '',
    'results/runs/a/run.json': '',
    'results/runs/a/history.jsonl': '',
    'node_modules/unused/package.json': '{}',
    'node_modules/.pnpm/node_modules/used/package.json': '{ "dependencies": { "inner": "1" } }',
    'node_modules/.pnpm/node_modules/used/index.js': '',
    'node_modules/.pnpm/node_modules/inner/package.json': '{}',
  })
  linkFolder('.pnpm/node_modules/used', join(root, 'node_modules/used'))
  expect((await listSent(root, ['node', 'src/node.mjs'])).toSorted()).toEqual([
    'data.txt',
    'node_modules/.pnpm/node_modules/inner/package.json',
    'node_modules/.pnpm/node_modules/used/index.js',
    'node_modules/.pnpm/node_modules/used/package.json',
    'src/node.mjs',
  ])
  const { set } = await collectProject(program, ['src/node.mjs'], root)
  expect([...set.links.keys()]).toEqual([join(root, 'node_modules/used')])
})

test('a named file is sent even from a folder of build results', async () => {
  const root = createTestFolder({ 'target/CACHEDIR.TAG': '', 'target/node': '', 'target/other': '' })
  expect(await listSent(root, ['target/node'])).toEqual(['target/node'])
})

test('of the home folder, only the named file and its imports are sent', async () => {
  const root = createTestFolder({
    'a.mjs': "import './b.mjs'",
    'b.mjs': '',
    '.ssh/key': '',
    '.git/x': '',
  })
  for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, root)
  expect((await listSent(root, ['a.mjs'])).toSorted()).toEqual(['a.mjs', 'b.mjs'])
})

test('files that Git ignores stay here, unless the run names them', async () => {
  const root = createTestFolder({
    '.gitignore': '*.pem\nbuild',
    'id.pem': '',
    'build/a': '',
    'build/b': '',
  })
  await execa('git', ['init', '--quiet'], { cwd: root })
  expect((await listSent(root, ['build/a'])).toSorted()).toEqual(['.gitignore', 'build/a'])
  const { withheld } = await collectProject(program, ['build/a'], root)
  expect(withheld.map((path) => relativePath(root, path))).toEqual(['build', 'id.pem'])
})

test('a script outside the working folder brings only the scripts beside it', async () => {
  const root = createTestFolder({ 'work/x': '', 'other/a.py': '', 'other/b.py': '', 'other/key': '' })
  expect(await listSent(join(root, 'work'), ['../other/a.py'])).toEqual(['../other/a.py', '../other/b.py'])
})

test('a compose project sends its compose, env and mounted files, wherever they are', async () => {
  const compose = 'services:\n  a: { image: a, ports: [6379], env_file: ../a.env, volumes: [./conf:/conf] }'
  const root = createTestFolder({
    'deploy/compose.yaml': compose,
    'deploy/conf/a': '',
    'deploy/key': '',
    'a.env': '',
  })
  const userSystem = {
    compose: [join(root, 'deploy/compose.yaml')],
    services: ['a'],
    client: 'redis',
  }
  const target = await loadSystem({ system: 'a', userSystem })
  expect((await listSent(root, userSystem.compose, target)).toSorted()).toEqual([
    'a.env',
    'deploy/compose.yaml',
    'deploy/conf/a',
  ])
})

test('a run of a built-in system sends no file', async () => {
  const root = createTestFolder({ 'notes.txt': '' })
  expect(await listSent(root, [], { spec: { system: 'etcd' } } as Target)).toEqual([])
})

test('only the variables that the project or the run mentions are sent', async () => {
  const root = createTestFolder({
    'node.py': 'BUG PATH',
    'compose.yaml': 'image: $TAG',
    '.github/a.yml': 'AWS_SECRET',
  })
  const project = await collectProject(program, ['node.py'], root)
  const shell = { BUG: '1', TAG: '2', TOKEN: '3', GOGC: '4', PATH: '/bin', AWS_SECRET: 'x' }
  expect(Object.keys(pickVariables(project, { variables: { TOKEN: null, PATH: null } }, shell))).toEqual([
    'BUG',
    'GOGC',
    'TAG',
    'SCHISM_FORWARDED_TOKEN',
    'SCHISM_FORWARDED_PATH',
  ])
})
