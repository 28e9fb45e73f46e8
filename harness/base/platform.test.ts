/** Tests the code paths for macOS and Windows on any host, by faking `process.platform`. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa, execaSync } from 'execa'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { WITHOUT_ISOLATION } from '../testing/built.ts'
import { toContainerPath } from './platform.ts'

const root = join(import.meta.dirname, '../..')

const pretend = (platform: string): string =>
  `--import=data:text/javascript,Object.defineProperty(process,'platform',{value:'${platform}'})`

const hasNamespaces = !execaSync('unshare', ['-rm', 'true'], { reject: false }).failed

test.skipIf(!hasNamespaces)(
  'a program is tested without /proc and with an empty PATH (needs the namespaces of Linux)',
  async () => {
    const cwd = createTestFolder()
    const hide = ['-rm', 'sh', '-c', 'mount -t tmpfs none /proc && PATH= exec "$@"', 'sh']
    const schism = [process.execPath, pretend('darwin'), join(root, 'bin/schism.mjs')]
    const program = ['--program', join(root, 'examples/program/node.mjs')]
    const rest = '-w broadcast --nodes 1 --time-limit 1 --faults none -o settle=1ms'.split(' ')
    const argv = [...hide, ...schism, 'test', ...program, ...rest]
    expect((await execa('unshare', argv, { cwd, env: WITHOUT_ISOLATION })).stdout).toMatch(/^VALID/m)
  },
)

test('on Windows, paths keep their backslashes and drive letters in commands and options', async () => {
  const words = ['C:\\a\\b.exe', 'C:\\my work\\x', 'kill,pause', `it's "$5"`, '', 'C:\\a b\\']
  const built = pathToFileURL(join(root, 'dist/results'))
  const script = `
    import { formatVariables, quote, splitCommand } from "${built}/command-line.js"
    import { splitAtColons } from "${built}/platform.js"
    const line = ${JSON.stringify(words)}.map(quote).join(' ')
    console.log(JSON.stringify({
      line,
      words: splitCommand(line),
      variables: formatVariables({ A: "it's", SECRET: null }),
      mounts: ['C:\\\\data:/data:ro', 'data:/data'].map(splitAtColons),
    }))`
  const argv = [pretend('win32'), '--input-type=module', '-e', script]
  expect(JSON.parse((await execa(process.execPath, argv)).stdout)).toEqual({
    line: `C:\\a\\b.exe "C:\\my work\\x" "kill,pause" 'it''s "$5"' "" 'C:\\a b\\'`,
    words,
    variables: ["$env:A='it''s';"],
    mounts: [
      ['C:\\data', '/data', 'ro'],
      ['data', '/data'],
    ],
  })
})

test('a path of Windows gets a place in a Linux container, and other paths stay as they are', () => {
  expect(toContainerPath('C:\\shop\\app.js', true)).toBe('/mnt/c/shop/app.js')
  expect(toContainerPath('.\\app.js', true)).toBe('./app.js')
  expect(toContainerPath('/Users/a\\b', false)).toBe('/Users/a\\b')
})
