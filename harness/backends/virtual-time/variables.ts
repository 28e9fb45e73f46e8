/**
 * Chooses the user's environment variables that reach a program on virtual time, or a job container. Each variable
 * moves the stack, so passing all would give other bytes in another shell, and would send secrets to the engine. But
 * dropping `BUG=1` from `BUG=1 schism test --program …` would test something else than the user thinks.
 */
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, extname, join } from 'node:path'
import { collectErrorMessages } from '../../base/errors.ts'

const SOURCE_FILE = /\.(py|rb|[cm]?[jt]s|go|java|class|clj|exs?|erl|pl|php|lua|sh)$/
/** Variables that tell a runtime how to run, although the user's files need not mention them. */
const RUNTIME_SETTINGS =
  /^(CLASSPATH|NODE_ENV|JAVA_TOOL_OPTIONS|PYTHONPATH|RUBY(LIB|OPT)|GO(DEBUG|GC)|RUST_(LOG|BACKTRACE))$/
/** Variables that tell a runtime where it is installed on this host. */
const RUNTIME_PLACES =
  /^(LD_LIBRARY_PATH|VIRTUAL_ENV|NODE_(PATH|OPTIONS)|JAVA_HOME|PYTHONHOME|(GEM|BUNDLE|PYENV|RBENV|ASDF|DOTNET)_\w+)$/
/** The secrets of recorded visits. `schism init` runs its drafts before any file of the project mentions them. */
const VISIT_SECRETS = /^VISIT_\w*(PASSWORD|SECRET)\d*$/

/**
 * For each place that gets variables: those that it never gets, and those that it gets even if no file mentions them.
 */
const RULES = {
  program: {
    // Runtimes mention the variables of the user's session without needing them.
    never:
      /^(_|CI|TERM|COLORTERM|SHELL|SHLVL|(OLD)?PWD|USER|LOGNAME|HOSTNAME|TMPDIR|TE?MP|EDITOR|DISPLAY|(LC|XDG|SSH|npm)_\w+)$/,
    always: [RUNTIME_SETTINGS, RUNTIME_PLACES, VISIT_SECRETS],
  },
  container: {
    // These describe this host, and would be wrong in the container.
    never:
      /^(_|PATH|Path|HOME|SHELL|SHLVL|USER|(OLD)?PWD|TMPDIR|TE?MP|CC|NODE_(OPTIONS|PATH|EXTRA_CA_CERTS)|PYTHONHOME|JAVA_HOME|VIRTUAL_ENV|SCHISM_QUEUE\w*|(XDG|LD|DYLD|DOCKER|SSH|GEM|npm)_\w+)$/,
    always: [RUNTIME_SETTINGS, VISIT_SECRETS, /^((SCHISM|COMPOSE)_\w+|COLUMNS)$/],
  },
} as const

const SKIPPED_FOLDERS = /^(\..*|node_modules|results|findings|target|venv|__pycache__)$/
const MAX_LISTED_FOLDERS = 300
const MAX_SEARCHED_FILES = 300

export interface ProgramVariables {
  /**
   * The names of the user's variables that the program gets, and of those that it does not. The session's are in
   * neither.
   */
  readonly passed: readonly string[]
  readonly withheld: readonly string[]
}

export interface ProgramSources {
  /** The program's file, if the command names one. */
  readonly program: string | undefined
  /** Otherwise, as for `python3 -m node`, the sources in these folders count. */
  readonly folders: readonly string[]
  readonly project: string
}

/** Passes the variables of runtimes, and those that the user's files mention. */
export const chooseVariables = (
  place: keyof typeof RULES,
  given: readonly string[],
  isMentioned: (name: string) => boolean,
): ProgramVariables => {
  const { never, always } = RULES[place]
  const names = given.filter((name) => !never.test(name)).toSorted()
  const passed = names.filter((name) => always.some((rule) => rule.test(name)) || isMentioned(name))
  return { passed, withheld: names.filter((name) => !passed.includes(name)) }
}

/** Chooses the variables of a program by its sources. @param fixed those that schism sets */
export const chooseProgramVariables = (
  sources: ProgramSources,
  shell: NodeJS.ProcessEnv,
  fixed: readonly string[],
): ProgramVariables => {
  const contents = readSources(sources)
  const names = Object.keys(shell).filter((name) => !fixed.includes(name))
  return chooseVariables('program', names, (name) => contents.some((bytes) => bytes.includes(name)))
}

/** Lists the source files of some folders, and of up to `limit` folders in all below them. The nearest come first. */
const listSources = (roots: readonly string[], limit: number): readonly string[] => {
  const folders = [...new Set(roots)]
  const files: string[] = []
  // The loop also visits the folders that it adds. A folder that cannot be read has no sources.
  for (const folder of folders)
    collectErrorMessages(() => {
      for (const entry of readdirSync(folder, { withFileTypes: true })) {
        const path = join(folder, entry.name)
        const isNew = !SKIPPED_FOLDERS.test(entry.name) && !folders.includes(path)
        if (entry.isDirectory() && isNew && folders.length < limit) folders.push(path)
        else if (SOURCE_FILE.test(entry.name) && statSync(path).isFile()) files.push(path)
      }
    })
  return files
}

const splitWords = (text: string): readonly string[] => text.match(/[\p{L}\d]+/gu) ?? []

/**
 * A file, with the words that a text needs to import it, in any language: those of its name, and from elsewhere also of
 * its folder.
 */
const describeImport = (path: string) => {
  const name = basename(path, extname(path))
  const folder = dirname(path)
  const isEntry = ['index', '__init__'].includes(name)
  const fromElsewhere = splitWords(`${basename(folder)} ${isEntry ? '' : name}`)
  return { path, folder, fromBeside: splitWords(name), fromElsewhere }
}

/** Reads the program's file, the files of the same language beside it, and those that any of them may import. */
const readSources = ({ program, folders, project }: ProgramSources): readonly Buffer[] => {
  const file = program && realpathSync.native(program)
  if (file !== undefined && !SOURCE_FILE.test(file)) return [readFileSync(file)]
  const near = file === undefined ? folders : [dirname(file)]
  const isOfLanguage = (other: string): boolean =>
    file === undefined || extname(other).slice(-2) === extname(file).slice(-2)
  const all = listSources([...near, project], MAX_LISTED_FOLDERS).filter(isOfLanguage)
  const isBeside = (other: string): boolean =>
    near.includes(dirname(other)) && (file === undefined || extname(other) === extname(file))
  const found = new Set([...(file === undefined ? [] : [file]), ...all.filter(isBeside)])
  const imports = all.map(describeImport)
  const contents: Buffer[] = []
  for (const source of found) {
    if (contents.length === MAX_SEARCHED_FILES) break
    const bytes = readFileSync(source)
    contents.push(bytes)
    // Each run does this, so a search of each text for each name would cost seconds in a large project.
    const words = new Set(splitWords(bytes.toString()))
    const hasAll = (needed: readonly string[]): boolean => needed.every((word) => words.has(word))
    const here = dirname(source)
    for (const { path, folder, fromBeside, fromElsewhere } of imports)
      if (hasAll(fromElsewhere) || (folder === here && hasAll(fromBeside))) found.add(path)
  }
  return contents
}
