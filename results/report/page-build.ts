/**
 * Bundles a page's sources into one script, one style sheet and one worker script, which each report inlines. `npm run
 * build` does this once, so an installed schism never bundles. When schism runs from source, the first report builds
 * the bundle and caches it with the hashes of its inputs.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Rolldown } from 'vite'
import { replaceFile } from '../platform.ts'

/** A page's bundled code. The scripts are classic scripts, not modules, and share no globals. */
export interface PageFiles {
  readonly script: string
  /** Empty for a page without a worker. */
  readonly worker: string
  readonly style: string
}

/** The names of a built page's files. */
export const pageFileNames: Readonly<Record<keyof PageFiles, string>> = {
  script: 'page.js',
  worker: 'worker.js',
  style: 'page.css',
}

interface Build {
  readonly files: PageFiles
  /** The hash of every source file by its path. */
  readonly inputs: Readonly<Record<string, string>>
}

/**
 * Bundles the page whose sources are in a folder. That takes about a second, so the bundle is kept in `cache` until a
 * source file changes.
 */
export const cachedPage = async (sources: string, cache: string): Promise<PageFiles> => {
  const name = createHash('sha256').update(resolve(sources)).digest('hex').slice(0, 16)
  const path = join(cache, `${name}.json`)
  const kept = existsSync(path) ? (JSON.parse(await readFile(path, 'utf8')) as Build) : undefined
  if (kept && isDeepStrictEqual(await hashFiles(Object.keys(kept.inputs)), kept.inputs)) return kept.files
  const made = await build(sources)
  await mkdir(cache, { recursive: true })
  // Several tests may build at the same time, so each writes a file of its own and renames it.
  await writeFile(`${path}.${process.pid}`, JSON.stringify(made))
  replaceFile(`${path}.${process.pid}`, path)
  return made.files
}

const build = async (sources: string): Promise<Build> => {
  const page = await bundle(sources, 'main.tsx')
  const worker = existsSync(join(sources, 'worker.ts'))
    ? await bundle(sources, 'worker.ts')
    : { script: '', inputs: [] }
  return {
    files: { script: page.script, worker: worker.script, style: page.style },
    inputs: await hashFiles([...page.inputs, ...worker.inputs]),
  }
}

const bundle = async (sources: string, entry: string) => {
  const vite = await import('vite')
  const result = await vite.build({
    configFile: false,
    root: sources,
    logLevel: 'warn',
    build: {
      write: false,
      target: 'es2022',
      modulePreload: false,
      cssCodeSplit: false,
      rolldownOptions: {
        input: join(sources, entry),
        output: { format: 'iife', name: 'schism', codeSplitting: false },
      },
    },
  })
  const { output } = result as Rolldown.RolldownOutput
  const [chunk, ...others] = output
  const [style, ...more] = others.flatMap((one) => (one.type === 'asset' ? [one.source] : []))
  if (more.length > 0 || others.length > 1)
    throw new Error(`${entry} became ${output.length} files: expected a script and a style`)
  const inputs = chunk.moduleIds.map((id) => id.replace(/\?.*$/, ''))
  return {
    script: chunk.code + (await quoteLicences(inputs)),
    style: String(style ?? ''),
    inputs: inputs.filter((id) => !id.includes('\0')),
  }
}

/**
 * Returns a comment with the licence of each bundled package. Reports are shared as single files, so they must include
 * them.
 */
export const quoteLicences = async (inputs: readonly string[]): Promise<string> => {
  const folders = inputs.flatMap((path) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [])
  const comments = [...new Set(folders)].toSorted().map(async (folder) => {
    const file = (await readdir(folder)).find((name) => /^licen[cs]e/i.test(name))
    if (file === undefined) throw new Error(`${folder} cannot be bundled: it has no licence file`)
    const { name, version } = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))
    const text = await readFile(join(folder, file), 'utf8')
    // Browsers normalize line endings before they hash a script, so a CR would break the policy's hash.
    return `\n/*! ${name} ${version}\n\n${text.replaceAll('\r', '').replaceAll('*/', '* /')}*/`
  })
  return (await Promise.all(comments)).join('')
}

/** Maps each path to its file's hash, or to the empty string if the file cannot be read. */
const hashFiles = async (paths: readonly string[]): Promise<Build['inputs']> => {
  const hashes = paths.map(async (path) => {
    const content = await readFile(path).catch(() => undefined)
    return [path, content ? createHash('sha256').update(content).digest('base64') : ''] as const
  })
  return Object.fromEntries(await Promise.all(hashes))
}
