/**
 * The layers of the supervisor, as `supervisor/README.md` lists them. The compiler refuses a call that no included
 * header declares.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { withForwardSlashes } from '../../../results/platform.ts'

const folder = join(import.meta.dirname, 'supervisor')
const read = (path: string): string => readFileSync(join(folder, path), 'utf8')
const findAll = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, found]) => found!)

/** The lowest first. The files in no folder are the top. */
const layers = ['guest', ...findAll(read('README.md'), /^\| \[`(\w+)\/`\]/gm).reverse(), '.']

const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter((path) => /\.[ch]$/.test(path))
  .map(withForwardSlashes)
  .map((path) => ({ path, part: dirname(path), code: read(path).replaceAll(/\/\*.*?\*\//gs, '') }))

const sources = files.filter(({ path, part }) => path.endsWith('.c') && part !== 'guest')

const listPrototypes = (code: string): string[] => [
  ...findAll(code, /^(?!static|typedef|_Static)\w[\w *]*?[ *](\w+)\([^{;]*\);$/gm),
  ...findAll(code, /^Handler ([^;]+);/gm).flatMap((names) => names.split(/,\s+/)),
]

const defines = (part: string, name: string): boolean =>
  sources.some((one) => one.part === part && new RegExp(`^\\w.*[ *]${name}\\(`, 'm').test(one.code))

test('the page lists each folder', () => {
  expect(layers.toSorted()).toEqual([...new Set(files.map(({ part }) => part))].sort())
})

test('a file includes only headers of its own layer and of lower ones', () => {
  const upward = files.flatMap(({ path, part, code }) =>
    findAll(code, /^#include "([\w/.]*)\/[^/"]+"/gm)
      // The code that runs inside programs needs the constants of the processor, and nothing else.
      .filter((other) => layers.indexOf(other) > layers.indexOf(part) || (other.startsWith('.') && part !== 'guest'))
      .map((other) => `${path} includes ${other}`),
  )
  expect(upward).toEqual([])
})

test('a header declares only the functions of its own part, and the hooks are the only way up', () => {
  const declared = files
    .filter(({ part }) => part !== 'guest')
    .flatMap(({ path, part, code }) =>
      listPrototypes(code).map((name) => ({
        path,
        name,
        part: path === 'base/hooks.h' ? '.' : part,
      })),
    )
  expect(declared.length).toBeGreaterThan(300)
  expect(declared.filter(({ part, name }) => !defines(part, name))).toEqual([])
  expect(declared.filter(({ path }) => path === 'base/hooks.h')).toHaveLength(5)
})

// `build.sh` compiles a layer as one unit, in which C would silently make one variable of the two.
test('two files of a layer have no static variable of the same name', () => {
  const withoutBlocks = (code: string): string =>
    /\{[^{}]*\}/.test(code) ? withoutBlocks(code.replaceAll(/\{[^{}]*\}/g, '')) : code
  const names = sources.flatMap(({ part, code }) =>
    findAll(withoutBlocks(code), /^static ([^;(=]+(?:=[^;]*)?);/gm).flatMap((declaration) =>
      findAll(declaration.replaceAll(/\[[^\]]*\]|=[^,]*/g, ''), /(\w+)\s*(?:,|$)/g).map((name) => `${part} ${name}`),
    ),
  )
  expect(names.length).toBeGreaterThan(50)
  expect(names.filter((name, at) => names.indexOf(name) !== at)).toEqual([])
})

const findWriters = (target: string): string[] => {
  const write = new RegExp(`${target}(\\.\\w+|->\\w+|\\[\\w+\\])*(\\+\\+| [-+|&]?= )`)
  return sources.filter(({ code }) => write.test(code)).map(({ path }) => path)
}

test('only its own part changes a variable, unless it is in `base/`', () => {
  const foreign = files
    .filter(({ path, part }) => path.endsWith('.h') && part !== 'base')
    .flatMap(({ part, code }) =>
      findAll(code, /^extern .*?(\w+)(?:\[\w*\])?;/gm).flatMap((name) =>
        findWriters(`(?<![\\w.>]|\\w )${name}`).flatMap((path) =>
          layers.indexOf(dirname(path)) <= layers.indexOf(part) ? [] : `${path} changes ${name}`,
        ),
      ),
    )
  expect(foreign).toEqual([])
})

test.each([
  ['futex', 'waits'],
  ['fifo', 'files'],
  ['faults', 'faults'],
  ['spin', 'probes'],
  ['pause', 'probes'],
])("a thread's `%s` belongs to %s, and the scheduler only resets it", (field, owner) => {
  const writers = findWriters(`thread->${field}`).map((path) => dirname(path))
  expect(writers.filter((part) => part !== owner && part !== 'scheduler')).toEqual([])
})

test('only one file changes the state of a thread', () => {
  expect(findWriters('(thread|parent|other|reporter)->(state|deadline)')).toEqual(['tracee/holds.c'])
})
