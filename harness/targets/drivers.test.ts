/** A driver is loaded only by the systems and clients that use it. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { findPlugInFile, listPlugInNames } from '../base/catalog.ts'

const root = join(import.meta.dirname, '../..')
const packed = join(root, 'dist/packed')
const drivers = ['amqplib', 'ioredis', 'mysql2', 'nats', 'pg', 'tarantool-driver', 'undici']

/**
 * Runs code in a new process and lists the drivers that it loaded. They are CommonJS, so they all appear in
 * `require.cache`.
 */
const listLoaded = (code: string): readonly string[] => {
  const text = `(async () => { ${code} })().then(() => console.log(Object.keys(require.cache).join('\\n')))`
  const files = execFileSync(process.execPath, ['-e', text], { cwd: root, encoding: 'utf8' })
  return [...drivers, 'dockerode'].filter((name) => new RegExp(`/(node_modules|dist)/${name}/`).test(files))
}

/**
 * The drivers that a built file imports transitively. Scans the source, because a process per plug-in would be slow.
 */
const listImported = (first: string): readonly string[] => {
  const [files, packages] = [new Set([first]), new Set<string>()]
  for (const file of files)
    for (const [, name] of readFileSync(file, 'utf8').matchAll(/^(?:import|export) (?:.* from )?"(.*)";$/gm))
      if (name!.startsWith('.')) files.add(join(dirname(file), name!))
      else packages.add(name!.split('/')[0]!)
  return drivers.filter((name) => packages.has(name))
}

test('importing the entry points of the package loads no database driver', () => {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const scripts = Object.keys(exports).filter((key) => key !== './package.json')
  expect(scripts.flatMap((key) => listImported(join(root, exports[key].default ?? exports[key])))).toEqual([])
  // The matchers can be imported only inside their test runners.
  const names = scripts.filter((key) => !/vitest|jest/.test(key))
  const imports = names.map((key) => `await import('${key.replace('.', 'schism')}')`)
  expect(listLoaded(imports.join('\n'))).toEqual([])
})

test('each system and each client imports at most one database driver', () => {
  const imported = (['systems', 'protocols'] as const).flatMap((kind) =>
    listPlugInNames(kind).map((name) => {
      const module = relative(root, findPlugInFile(kind, name)!).replaceAll(/^dist\/|\..s$/g, '')
      return { module, drivers: listImported(join(packed, `${module}.js`)) }
    }),
  )
  expect(imported).toContainEqual({ module: 'systems/protocols/mysql', drivers: ['mysql2'] })
  // These are installed on first use, so a user's node_modules lacks them.
  expect(imported.flatMap((one) => one.drivers).join()).not.toMatch(/nats|amqplib|tarantool/)
  expect(imported.filter((one) => one.drivers.length > 1)).toEqual([])
})

test('a built-in system and a compose file load their own drivers and no others', () => {
  const compose = {
    compose: ['examples/stdio/docker-compose.yml'],
    services: ['redis'],
    client: 'redis',
  }
  const code = `const { loadSystem } = await import('./dist/packed/harness/targets/resolve.js')
    await loadSystem({ system: 'postgres' })
    await loadSystem({ system: 'own', userSystem: ${JSON.stringify(compose)} })`
  expect(listLoaded(code)).toEqual(['ioredis', 'pg'])
})
