/**
 * Reads the package's declaration files to find each entry point's exports and all types that they reference. API
 * Extractor could do this too, but it installs a second, older compiler and reruns it for each entry point.
 */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseSync, Visitor } from 'rolldown/utils'
import { root } from '../setup.mjs'

/**
 * @typedef {object} Declaration all statements that declare one name in one file
 * @property {string} name
 * @property {string} file
 * @property {'function' | 'value' | 'type'} kind
 * @property {string} signature without comments
 * @property {string} documentedSignature with the docstrings of its members
 * @property {string} docstring
 * @property {string[]} uses the names that it mentions
 */

export const packageManifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/** @type {{ name: string, types: string }[]} each name that users import, with its declaration file */
export const packageEntryPoints = Object.entries(packageManifest.exports)
  .map(([key, entry]) => [key, entry.default ?? entry])
  .filter(([, path]) => path.endsWith('.js'))
  .map(([key, path]) => ({
    name: key.replace('.', 'schism'),
    types: join(root, path.replace('/packed/', '/types/').replace(/\.js$/, '.d.ts')),
  }))

const classifyDeclaration = (node) => {
  if (node.type === 'TSDeclareFunction') return 'function'
  if (node.type === 'ClassDeclaration') return 'value'
  if (node.type !== 'VariableDeclaration') return 'type'
  const type = node.declarations[0].id.typeAnnotation?.typeAnnotation
  const isCallable = type?.members?.some((member) => member.type === 'TSCallSignatureDeclaration')
  return isCallable || type?.type === 'TSFunctionType' ? 'function' : 'value'
}

/** Lists the names that a statement references. An inline `import(…)` type is listed as `FILE#NAME`. */
const listUses = (program, statement) => {
  const uses = []
  const leftmost = (name) => name.name ?? leftmost(name.left ?? name.object)
  const add = (name) => name && name.type !== 'TSImportType' && uses.push(leftmost(name))
  new Visitor({
    TSTypeReference: (node) => add(node.typeName),
    TSTypeQuery: (node) => add(node.exprName),
    TSInterfaceHeritage: (node) => add(node.expression),
    TSClassImplements: (node) => add(node.expression),
    ClassDeclaration: (node) => add(node.superClass),
    TSImportType: ({ source, qualifier }) => uses.push(`${source.value}#${qualifier ? leftmost(qualifier) : '*'}`),
  }).visit({ ...program, body: [statement] })
  return uses
}

const addDeclaration = (module, statement, node, { program, comments, source }) => {
  const id = node.id ?? node.declarations?.[0].id
  // A module augmentation such as `declare module 'vitest'` has no identifier, so name it after its module.
  const isAugmentation = node.type === 'TSModuleDeclaration' && node.kind !== 'namespace'
  const name = isAugmentation ? `module ${id.value ?? id.name}` : id.name
  const comment = comments.findLast(({ end }) => end <= statement.start)
  const isAttached = comment && source.slice(comment.end, statement.start).trim() === ''
  const docstring = isAttached ? source.slice(comment.start, comment.end) : ''
  const code = source.slice(statement.start, statement.end)
  const documented = code
    .replaceAll(/^( *\/\*\*((?!\*\/)[\s\S])*\*\/\n)? *private .*\n|import\(["'][^"']*["']\)\./gm, '')
    .replace(/^(export )?(declare )?/, '')
  const signature = documented.replaceAll(/^ *\/\*\*[\s\S]*?\*\/\n/gm, '')
  const earlier = module.declared.get(name)
  module.declared.set(name, {
    name,
    file: module.file,
    kind: earlier && earlier.kind !== 'type' ? earlier.kind : classifyDeclaration(node),
    signature: earlier ? `${earlier.signature}\n${signature}` : signature,
    documentedSignature: earlier ? `${earlier.documentedSignature}\n${documented}` : documented,
    docstring: (earlier?.docstring ?? '') + docstring,
    uses: [...(earlier?.uses ?? []), ...listUses(program, statement)],
  })
  if (statement !== node || isAugmentation) module.exported.set(name, name)
}

const modules = new Map()

/**
 * Parses a declaration file, with caching. In the result, `imported` and `exported` map each name to a local name or to
 * `FILE#NAME`.
 */
const readModule = (file) => {
  if (modules.has(file)) return modules.get(file)
  const source = readFileSync(file, 'utf8')
  const { program, comments } = parseSync(file, source)
  const module = {
    file,
    declared: new Map(),
    imported: new Map(),
    exported: new Map(),
    stars: [],
    sources: [],
  }
  for (const statement of program.body) {
    const from = statement.source?.value
    if (from !== undefined) module.sources.push(from)
    if (statement.type === 'ExportAllDeclaration') module.stars.push(from)
    for (const { local, imported, exported } of statement.specifiers ?? [])
      if (exported) module.exported.set(exported.name, from ? `${from}#${local.name}` : local.name)
      else module.imported.set(local.name, `${from}#${imported?.name ?? '*'}`)
    const node = statement.declaration ?? statement
    if (node.id ?? node.declarations) addDeclaration(module, statement, node, { program, comments, source })
  }
  for (const { uses } of module.declared.values())
    module.sources.push(...uses.filter((use) => use.includes('#')).map((use) => use.split('#')[0]))
  modules.set(file, module)
  return module
}

const isRelativeImport = (source) => source.startsWith('.')
const locate = (source, from) => join(dirname(from), source.replace(/\.[jt]s$/, '.d.ts'))

/**
 * Finds the declaration of a name that is used in `file`. Returns undefined for type parameters, globals and types from
 * npm packages.
 */
const resolve = (use, file) => {
  const { declared, imported } = readModule(file)
  const [source, name] = (imported.get(use) ?? use).split('#')
  if (name === undefined) return declared.get(use)
  return isRelativeImport(source) ? findExport(name, locate(source, file)) : undefined
}

const findExport = (name, file) => {
  const { exported, stars } = readModule(file)
  if (exported.has(name)) return resolve(exported.get(name), file)
  return stars.map((source) => resolve(`${source}#${name}`, file)).find(Boolean)
}

const listExportNames = (file) => {
  const { exported, stars } = readModule(file)
  const others = stars.filter(isRelativeImport).flatMap((source) => listExportNames(locate(source, file)))
  return [...exported.keys(), ...others]
}

/** @type {(file: string) => [name: string, declaration: Declaration | undefined][]} */
export const listExports = (file) =>
  [...new Set(listExportNames(file))].toSorted().map((name) => [name, findExport(name, file)])

/**
 * Lists the declarations that one declaration references directly.
 * @type {(declaration: Declaration) => Declaration[]}
 */
export const listUsed = ({ uses, file }) => [...new Set(uses.flatMap((use) => resolve(use, file) ?? []))]

/**
 * Returns the given declarations and every declaration that they reference, directly or indirectly.
 * @type {(declarations: Declaration[]) => Declaration[]}
 */
export const listReferencedDeclarations = (declarations) => {
  const reached = new Set(declarations)
  for (const declaration of reached) for (const used of listUsed(declaration)) reached.add(used)
  return [...reached]
}

/**
 * Lists the declaration files and packages that the entry points import, transitively. Each package maps to a file that
 * imports it.
 * @type {(roots?: typeof packageEntryPoints) => { files: string[], packages: Map<string, string> }}
 */
export const listTransitiveImports = (roots = packageEntryPoints) => {
  const files = new Set(roots.map(({ types }) => types))
  const packages = new Map()
  for (const file of files)
    for (const source of readModule(file).sources)
      if (isRelativeImport(source)) files.add(locate(source, file))
      else packages.set(/^(@[^/]+\/)?[^/]+/.exec(source)[0], file)
  return { files: [...files], packages }
}
