import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { relativePath } from '../../../results/platform.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { createCopies } from './copies.ts'
import { createLayers } from './layers.ts'

const SCRIPT = `const fs = require('fs')
  console.log(fs.readFileSync('data/log', 'utf8'), require('driver'))
  fs.appendFileSync('data/log', 'a')
  fs.appendFileSync('link/log', 'b')
  fs.appendFileSync(__dirname + '/data/log', 'c')
  fs.appendFileSync(process.argv[2].replace('--data=', '') + '/log', 'd')
  fs.writeFileSync('node_modules/new', '')`

describe.each([
  ['the layers of this host', createLayers],
  ['copies', (argv, cwd, store) => createCopies({ argv, cwd, store, folders: [cwd] })],
] satisfies [string, typeof createLayers][])('with %s', (_, create) => {
  test('each node starts from the project, keeps its own changes over a restart, and leaves the project alone', () => {
    const cwd = createTestFolder({
      'node.cjs': SCRIPT,
      'data/log': 'mine',
      'node_modules/driver/index.js': 'module.exports = 7',
    })
    symlinkSync(join(cwd, 'data'), join(cwd, 'link'), 'junction')
    const argv = [process.execPath, join(cwd, 'node.cjs'), `--data=${cwd}/data`]
    const layers = create(argv, cwd, join(createTestFolder(), 'layers'))
    const start = (node: string): string => {
      const {
        argv: [command, ...words],
        cwd,
      } = layers.prepare(node)
      return execFileSync(command!, words, { cwd, encoding: 'utf8', env: { ...process.env, FORCE_COLOR: '0' } })
    }
    expect(['n0', 'n1', 'n0'].map(start)).toEqual(['mine 7\n', 'mine 7\n', 'mineabcd 7\n'])
    expect(readFileSync(join(cwd, 'data/log'), 'utf8')).toBe('mine')
    expect(readdirSync(join(cwd, 'node_modules'))).toEqual(['driver'])
    expect(layers.listChanges('n1').map(({ path, isInherited }) => [relativePath(cwd, path), isInherited])).toEqual([
      ['data/log', true],
      ['node_modules/new', false],
    ])
  })
})
