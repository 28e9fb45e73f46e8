/**
 * Looks through a build context before the client sends it. It finds schism's own output, which must stay out of the
 * image, and computes a digest of the rest. The digest may cover more files than the builder gets, but never fewer.
 */

import { createHash } from 'node:crypto'
import { cpSync, lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from 'node:fs'
import { join, posix } from 'node:path'
import untypedIgnore from '@balena/dockerignore'
import { execaSync } from 'execa'
import { codeOf } from '../../../../checkers/core/js-values.ts'
import { relativePath } from '../../../../results/platform.ts'
import { isGitHistory } from '../git-history.ts'
import { hasOnlyOwnOutput } from '../own-output.ts'

/** Beyond these, the builder's own cache is the quicker way to learn that nothing has changed. */
const MAX_FILES = 50_000
const MAX_BYTES = 500e6

export interface ContextSurvey {
  /** The given rules, followed by one for each of schism's own files and folders. */
  readonly ignore: string
  /** Of names, modes and contents, without times. Undefined for a context that is too large. */
  readonly digest: string | undefined
}

/** @param ignore the text of the `.dockerignore` that applies */
export const surveyContext = (folder: string, ignore: string): ContextSurvey => {
  const rules = parseIgnoreRules(ignore)
  const ownOutput: string[] = []
  const found = new Map<string, Stats>()
  let bytes = 0
  let isSmall = true
  const visit = (below: string): void => {
    for (const inner of unlessForbidden(() => readdirSync(join(folder, below)).toSorted()) ?? []) {
      const name = posix.join(below, inner)
      const path = join(folder, name)
      const isIgnored = rules.ignores(name)
      if (isIgnored && !rules.mayKeepBelow(name)) continue
      const status = unlessForbidden(() => lstatSync(path, { throwIfNoEntry: false }))
      // A name that is not UTF-8 cannot be opened.
      if (status === undefined) isSmall &&= !inner.includes('\ufffd')
      else if (hasOnlyOwnOutput(path, status)) ownOutput.push(name)
      else {
        if (!isIgnored) found.set(name, status)
        bytes += status.size
        isSmall &&= found.size <= MAX_FILES && bytes <= MAX_BYTES
        if (status.isDirectory() && !isGitHistory(path) && (isSmall || inner !== 'node_modules')) visit(name)
      }
    }
  }
  visit('')
  const ownRules = ownOutput.map((name) => `/${name.replaceAll(/[*?[]/g, '[$&]')}`)
  return { ignore: [ignore, ...ownRules].join('\n'), digest: isSmall ? digestFiles(folder, found) : undefined }
}

/**
 * Copies all that a builder could read of a context, and perhaps more.
 * @returns false if a file that is not ignored cannot be read
 */
export const copyContext = (folder: string, ignore: string, to: string): boolean => {
  const rules = parseIgnoreRules(ignore)
  const isWanted = (path: string): boolean => {
    const name = relativePath(folder, path)
    if (name === '' || !rules.ignores(name)) return true
    return rules.mayKeepBelow(name) && lstatSync(path).isDirectory() && !!unlessForbidden(() => readdirSync(path))
  }
  const options = { recursive: true, verbatimSymlinks: true, preserveTimestamps: true, filter: isWanted }
  return unlessForbidden(() => cpSync(`${folder}/.`, to, options) ?? true) === true
}

const digestFiles = (folder: string, found: ReadonlyMap<string, Stats>): string => {
  const hash = createHash('sha256')
  for (const [name, status] of found) {
    const content = unlessForbidden(() => readContent(join(folder, name), status))
    hash.update(`${JSON.stringify([name, status.mode, content?.length])}\n`).update(content ?? '')
  }
  return hash.digest('hex')
}

const readContent = (path: string, status: Stats): string | Buffer => {
  if (status.isFile()) return readFileSync(path)
  if (status.isSymbolicLink()) return readlinkSync(path)
  if (!isGitHistory(path)) return ''
  // A build may ask Git for its commit, branch or tags. If Git cannot tell, every change of the folder counts.
  const { failed, stdout } = execaSync('git', [`--git-dir=${path}`, 'show-ref', '--head', '--tags'], { reject: false })
  return failed ? `${status.ctimeMs}` : readFileSync(join(path, 'HEAD'), 'utf8') + stdout
}

/** What belongs to another user is no part of the context: a build that needs it fails. */
const unlessForbidden = <T>(read: () => T): T | undefined => {
  try {
    return read()
  } catch (error) {
    if (['EACCES', 'EPERM', 'ENOENT'].includes(codeOf(error))) return undefined
    throw error
  }
}

interface IgnoreRules {
  ignores(path: string): boolean
  /** Whether an exception may lie below an ignored folder. */
  mayKeepBelow(folder: string): boolean
}

/** The versions of Docker differ in what these mean: parts of regular expressions, and `**` within a name. */
const DISPUTED = /[+(){}|^$[\]\\]|[^/]\*\*|\*\*[^/]/

/** Returns rules that every version of Docker reads alike, and that ignore no more than this line does in any. */
const weakenRule = (line: string): readonly string[] => {
  if (line.startsWith('#')) return []
  const rule = line.trim()
  if (!rule.startsWith('!')) return DISPUTED.test(rule) ? [] : [rule]
  const names = posix.join('.', rule.slice(1).trim()).split('/')
  const end = rule.includes('|') ? 0 : names.findIndex((name) => DISPUTED.test(name))
  const kept = (end === -1 ? names : [...names.slice(0, end), '**']).join('/')
  // Since version 23, a pattern that matches a folder at any depth also matches what is in it.
  return [`!${kept}`, `!${kept}/**`]
}

const parseIgnoreRules = (text: string): IgnoreRules => {
  const lines = text.split('\n').flatMap(weakenRule)
  const rules = dockerIgnore({ ignorecase: false }).add(lines.join('\n'))
  // What comes before the first wildcard must fit.
  const starts = lines.filter((line) => line.startsWith('!')).map((line) => line.slice(1).replace(/[*?].*/, ''))
  return {
    ignores: (path) => rules.ignores(path),
    mayKeepBelow: (path) => starts.some((start) => start.startsWith(`${path}/`) || `${path}/`.startsWith(start)),
  }
}

/** The package has no types for ES modules. */
const dockerIgnore = untypedIgnore as unknown as (options: { readonly ignorecase: boolean }) => {
  add(text: string): { ignores(path: string): boolean }
}
