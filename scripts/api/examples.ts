/** Extracts the examples from the docstrings of the built package into a project like a user's, and runs them. */
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { execa } from 'execa'
import { V8_OPTIONS } from '../../harness/base/platform.ts'
import { COMPILER_ENV, root } from '../setup.mjs'
import { listTransitiveImports, packageEntryPoints } from './declarations.mjs'

export interface DocstringExample {
  /** The example's file name without an extension, derived from the source file and the declaration. */
  readonly name: string
  readonly code: string
  /** What the example needs in order to run. Jest examples are only type-checked, because Jest is not installed. */
  readonly needs: 'node' | 'docker' | 'vitest' | 'jest'
}

/**
 * Returns the `ts` code blocks of an `@example` that import schism. Blocks without such an import are fragments and
 * cannot run.
 */
export const findExamples = (comments: string): readonly string[] =>
  [...comments.replaceAll(/^ *\* ?/gm, '').matchAll(/^```ts\n([\s\S]*?)^```/gm)]
    .map(([, code]) => code!)
    .filter((code) => comments.includes('@example') && /['"]schism(\/\w+)?['"]/.test(code))

const findNeeds = (code: string): DocstringExample['needs'] => {
  if (/['"](schism\/jest|@jest\/globals)['"]/.test(code)) return 'jest'
  if (/['"]schism\/cluster['"]/.test(code)) return 'docker'
  return /['"](schism\/)?vitest['"]/.test(code) ? 'vitest' : 'node'
}

/** Matches a docstring and the name of the declaration after it. */
const DOCSTRING = /(\/\*\*[\s\S]*?\*\/)\s*(?:(?:export|declare|readonly|const|function|class|interface|type) )*(\w*)/g

/** Lists the docstring examples in all of the package's declaration files. */
export const listExamples = (): readonly DocstringExample[] =>
  listTransitiveImports()
    .files.flatMap((file) =>
      [...readFileSync(file, 'utf8').matchAll(DOCSTRING)].flatMap(([, docstring, name]) =>
        findExamples(docstring!).map((code) => ({
          name: `${basename(file, '.d.ts')}-${name}`,
          code,
        })),
      ),
    )
    .map(({ name, code }, nth) => ({ name: `${name}-${nth}`, code, needs: findNeeds(code) }))

/** Writes a project that has schism and all packages of this clone installed. The caller removes `folder`. */
export const writeExampleProject = (examples: readonly DocstringExample[]) => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-examples-'))
  const project = join(folder, 'project')
  mkdirSync(join(project, 'node_modules'), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  symlinkSync(root, join(project, 'node_modules/schism'))
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  const imports = packageEntryPoints.map(({ name }, at) => `export * as entry${at} from '${name}'\n`)
  writeFileSync(join(project, 'entries.ts'), imports.join(''))
  for (const { name, code } of examples) writeFileSync(join(project, `${name}.ts`), code)
  return { folder, project }
}

/**
 * Compiles the project in strict mode, and checks the declaration files too.
 * @returns the errors, except those inside other packages
 */
export const compileProject = async (project: string, options: object): Promise<readonly string[]> => {
  const compilerOptions = {
    target: 'ESNext',
    lib: ['ESNext'],
    types: ['node'],
    module: 'nodenext',
    strict: true,
    skipLibCheck: false,
    skipDefaultLibCheck: true,
    ...options,
  }
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
  const tsc = join(root, 'node_modules/.bin/tsc')
  const { all } = await execa(tsc, ['--pretty', 'false', '--singleThreaded'], {
    cwd: project,
    env: COMPILER_ENV,
    reject: false,
    all: true,
  })
  return all.split(/\n(?! )/).filter((error) => error !== '' && !/^\S*node_modules\//.test(error))
}

/**
 * Runs the compiled examples in sequence in one process, which must then exit on its own.
 * @returns the output of the process if it failed, otherwise undefined
 */
export const runExamples = async (
  project: string,
  examples: readonly DocstringExample[],
  timeoutMs: number,
): Promise<string | undefined> => {
  const lines = examples.map(({ name }) => `await import('./${name}.js').catch((error) => fail('${name}', error))`)
  const fail = `const fail = (name, error) => {
    console.error('The example', name, 'failed:', error)
    process.exitCode = 1
  }`
  writeFileSync(join(project, 'all.mjs'), [fail, ...lines].join('\n'))
  const options = { cwd: project, reject: false, all: true, timeout: timeoutMs } as const
  // Each example runs once, so optimizing its code would cost more than it saves.
  const { failed, timedOut, all } = await execa(process.execPath, ['--no-opt', ...V8_OPTIONS, 'all.mjs'], options)
  if (timedOut) return `The examples did not end: one leaves a timer or a connection open.\n${all}`
  return failed ? all : undefined
}
