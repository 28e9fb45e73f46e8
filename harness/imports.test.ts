/** Which folder may import what. An unused permission is an error too, so that these lists stay accurate. */
import { existsSync } from 'node:fs'
import { builtinModules } from 'node:module'
import { basename, dirname, join } from 'node:path/posix'
import { describe, expect, test } from 'vitest'
import { backendNames } from '../results/contracts/backends.ts'
import { findPlugInFile, listPlugInNames } from './base/catalog.ts'
import { folders, product, root, sources, withoutComments } from './testing/sources.ts'

const isNode = (from: string): boolean => from.startsWith('node:') || builtinModules.includes(from)
const isInternal = (from: string): boolean => /\.(tsx?|js)$/.test(from) && existsSync(join(root, from.split('/')[0]!))

/** Imports that each folder may use beyond itself. */
const house: Readonly<Record<string, readonly string[]>> = {
  checkers: [],
  results: ['checkers/'],
  harness: ['checkers/', 'results/'],
  workloads: ['harness/index.ts', 'harness/run/generators/', 'checkers/'],
  nemesis: ['harness/index.ts'],
  systems: ['harness/index.ts'],
}

/** Whether a permission covers an import. The prefix `type ` permits type imports only. */
const covers = (permission: string, from: string, typeOnly: boolean): boolean =>
  permission.startsWith('type ') ? typeOnly && from.startsWith(permission.slice(5)) : from.startsWith(permission)

describe('import rules', () => {
  for (const folder of folders) {
    const own = product.filter((source) => source.folder === folder)

    test(`${folder}/ imports only from its permitted folders`, () => {
      const wrong = own.flatMap(({ path, imports }) =>
        imports
          .filter(({ from }) => isInternal(from) && !from.startsWith(`${folder}/`))
          .filter(({ from, typeOnly }) => !house[folder]!.some((permission) => covers(permission, from, typeOnly)))
          .map(({ from }) => `${path} imports ${from}`),
      )
      expect(wrong).toEqual([])
    })

    test(`${folder}/ has no unused import permissions`, () => {
      const unused = house[folder]!.filter(
        (permission) =>
          !own.some(({ imports }) => imports.some(({ from, typeOnly }) => covers(permission, from, typeOnly))),
      )
      expect(unused).toEqual([])
    })
  }

  test('checkers/ import neither packages nor node modules', () => {
    const wrong = product
      .filter(({ folder }) => folder === 'checkers')
      .flatMap(({ path, imports }) =>
        imports.filter(({ from }) => isNode(from) || !isInternal(from)).map(({ from }) => `${path} imports ${from}`),
      )
    expect(wrong).toEqual([])
  })

  // Protocols reuse the systems' own clients for user-defined systems, and Maelstrom's workloads are made of ours.
  // Libraries in workers run beside the built-in databases.
  // `systems/index.ts` is not a system, but the public entry that lists them.
  test('a system imports no other system, a group of faults no other group', () => {
    // A group of faults shares its helpers.
    const unit = (path: string): string => path.split('/').slice(0, 2).join('/').replace('.ts', '')
    const wrong = product
      .filter(({ folder }) => ['systems', 'nemesis', 'workloads'].includes(folder))
      .filter(({ path }) => !/^(systems\/(protocols|workers)|workloads\/maelstrom)\//.test(path))
      .filter(({ path }) => path !== 'systems/index.ts')
      .flatMap(({ path, folder, imports }) =>
        imports
          .filter(({ from }) => from.startsWith(`${folder}/`) && unit(from) !== unit(path))
          .filter(({ from }) => !unit(from).endsWith('/shared'))
          .map(({ from }) => `${path} imports ${from}`),
      )
    expect(wrong).toEqual([])
  })

  test('the harness imports no system, workload or fault', () => {
    const wrong = product
      .filter(({ folder }) => folder === 'harness' || folder === 'results')
      .filter(({ imports }) => imports.some(({ from }) => /^(systems|workloads|nemesis)\//.test(from)))
      .map(({ path }) => path)
    expect(wrong).toEqual([])
  })
})

/** Layers, lowest first: each may import from those before it. */
const floors = [
  'plugin',
  'base',
  'judge',
  'backends',
  'run',
  'targets',
  'experiments',
  'executor',
  'search',
  'commands',
  'library',
  'cli',
]
/** The only files directly in `harness/`: the API of plug-ins, and the command. */
const entrances = ['harness/index.ts', 'harness/main.ts']

const harnessFolder = (path: string): string | undefined => /^harness\/([^/]+)\//.exec(path)?.[1]

describe('the folders inside harness/', () => {
  const own = product.filter(({ folder }) => folder === 'harness')

  test('are all listed as layers', () => {
    const folders = new Set(own.flatMap(({ path }) => harnessFolder(path) ?? []))
    expect([...folders].toSorted()).toEqual(floors.toSorted())
  })

  test('import only from lower layers', () => {
    const wrong = own
      .filter(({ path }) => !entrances.includes(path))
      .flatMap(({ path, imports }) =>
        imports
          .filter(({ from }) => from.startsWith('harness/'))
          .filter(
            ({ from }) =>
              floors.indexOf(harnessFolder(from) ?? 'plugin') > floors.indexOf(harnessFolder(path) ?? 'plugin'),
          )
          .map(({ from }) => `${path} imports ${from}`),
      )
    expect(wrong).toEqual([])
  })

  test('do not import the API of plug-ins, except to publish it', () => {
    const users = own.filter(({ imports }) => imports.some(({ from }) => from === 'harness/index.ts'))
    expect(users.map(({ path }) => path)).toEqual(['harness/library/index.ts'])
  })

  test('plugin/ has types and constant tables only', () => {
    const wrong = own
      .filter(({ path }) => path.startsWith('harness/plugin/'))
      .filter(({ text }) => /^(export )?(const \w+ = (async )?\(|(async )?function|(abstract )?class)/m.test(text))
    expect(wrong.map(({ path }) => path)).toEqual([])
  })
})

describe('the backends', () => {
  const backendOf = (path: string): string | undefined =>
    backendNames.find((name) => path.startsWith(`harness/backends/${name}/`))

  test('each have one folder', () => {
    const found = product.flatMap(({ path }) => /^harness\/backends\/([^/]+)\//.exec(path)?.[1] ?? [])
    expect([...new Set(found)].toSorted()).toEqual([...backendNames, 'shared'].toSorted())
  })

  test('do not import each other, and few other files import one', () => {
    const users = product
      .filter(({ folder }) => folders.includes(folder))
      .filter(({ path, imports }) =>
        imports.some(({ from }) => ![undefined, backendOf(path)].includes(backendOf(from))),
      )
      .map(({ path }) => path)
      // `schism/cluster` gives containers to a user's own tests.
      .filter((path) => !path.startsWith('harness/library/cluster/'))
    // `schism node` is the other end of `--program`: it runs a reference system as such a program.
    // A simulated run that needs no files listens to the messages of the simulation itself.
    expect(users.toSorted()).toEqual(['harness/backends/index.ts', 'harness/cli/node.ts', 'harness/run/simulate.ts'])
  })

  const NAME = `'(${backendNames.join('|')})'`
  const comparesName = new RegExp(
    [
      `[bB]ackend\\w*(\\.name)?\\)? [!=]== ${NAME}`,
      // `hosts` is also the name of an option and of a file.
      "[!=]== '(docker|sim|virtual-time|programs)'",
      `${NAME} [!=]==`,
      `\\bcase ${NAME}`,
      `\\.(includes|has)\\(${NAME}\\)`,
      `${NAME}\\]\\.includes\\(`,
      `[!=]== backends\\.`,
    ].join('|'),
  )

  test.each([
    "run.backend === 'hosts'",
    "name !== 'sim'",
    "'docker' === name",
    "case 'virtual-time':",
    "wanted.includes('docker')",
    "['sim', 'virtual-time'].includes(name)",
    'one === backends.sim',
  ])('count %s as a comparison of a name', (code) => {
    expect(code).toMatch(comparesName)
  })

  test('are asked for a trait, and never compared by name outside their own folder', () => {
    const wrong = product
      .filter(({ path, folder }) => folders.includes(folder) && backendOf(path) === undefined)
      .filter(({ text }) => comparesName.test(withoutComments(text)))
    expect(wrong.map(({ path }) => path)).toEqual([])
  })
})

/** Layers, lowest first: each may import from those before it. */
const checkerFloors = [
  'core',
  'shared',
  'models',
  'rules',
  'run',
  'strong-consistency',
  'weak-consistency',
  'transactions',
  'data-types',
]

describe('the folders inside checkers/', () => {
  const all = sources.filter(({ folder }) => folder === 'checkers')
  const own = product.filter(({ folder }) => folder === 'checkers')
  const floorOf = (path: string): string => path.split('/')[1]!

  test('hold every file, and are all listed as layers', () => {
    const floors = new Set(all.map(({ path }) => floorOf(path)))
    expect([...floors].toSorted()).toEqual([...checkerFloors, 'testing'].toSorted())
  })

  test('import only from lower layers', () => {
    const wrong = own.flatMap(({ path, imports }) => {
      const allowed = checkerFloors.slice(0, checkerFloors.indexOf(floorOf(path)) + 1)
      return imports.filter(({ from }) => !allowed.includes(floorOf(from))).map(({ from }) => `${path} imports ${from}`)
    })
    expect(wrong).toEqual([])
  })

  test('contain no two folders that import each other', () => {
    const edges = new Map<string, string>()
    for (const { path, imports } of own)
      for (const { from } of imports) {
        const [source, target] = [dirname(path).split('/'), dirname(from).split('/')]
        const fork = source.findIndex((name, at) => name !== target[at])
        // A folder and a folder inside it may import each other.
        if (fork === -1 || fork === target.length) continue
        const [one, other] = [source, target].map((names) => names.slice(0, fork + 1).join('/'))
        edges.set(`${one} ${other}`, `${path} imports ${from}`)
      }
    const mutual = [...edges].filter(([edge]) => edges.has(edge.split(' ').toReversed().join(' ')))
    expect(mutual.map(([, example]) => example)).toEqual([])
  })

  test('contain no file beside a folder of the same name', () => {
    const folders = new Set(own.map(({ path }) => dirname(path)))
    const twins = own.filter(({ path }) => folders.has(path.replace(/\.ts$/, '')))
    expect(twins.map(({ path }) => path)).toEqual([])
  })

  test('contain no checker that the catalog misses or finds twice', () => {
    const names = own
      .filter(({ text }) => /^\} satisfies CheckerPlugin/m.test(text))
      .map(({ path }) => basename(path.replace(/(\/index)?\.ts$/, '')))
    expect(names.filter((name) => findPlugInFile('checkers', name) === undefined)).toEqual([])
    expect(names.toSorted()).toEqual([...new Set(listPlugInNames('checkers'))].toSorted())
  })
})

test('the folders inside results/report/ are built on its files, and not the other way round', () => {
  const wrong = product
    .filter(({ path }) => dirname(path) === 'results/report')
    .filter(({ imports }) => imports.some(({ from }) => /^results\/report\/.*\//.test(from)))
  expect(wrong.map(({ path }) => path)).toEqual([])
})

test('there are no import cycles, even among type imports', () => {
  const importsOf = new Map(product.map(({ path, imports }) => [path, imports.map(({ from }) => from)] as const))
  const reaches = (path: string): boolean => {
    const seen = new Set<string>()
    const next = [...importsOf.get(path)!]
    for (let from = next.pop(); from !== undefined; from = next.pop()) {
      if (from === path) return true
      if (!seen.has(from)) next.push(...(importsOf.get(from) ?? []))
      seen.add(from)
    }
    return false
  }
  expect([...importsOf.keys()].filter(reaches)).toEqual([])
})
