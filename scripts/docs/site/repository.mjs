/**
 * Copies each file outside docs/ that a page links to into docs/repository/, as a page. The same relative link
 * then works on GitHub and on the site, wherever the site is hosted.
 */
import { posix } from 'node:path'
import {
  exists,
  isFolder,
  isImage,
  listFiles,
  listLinks,
  listPages,
  pageOf,
  projectPages,
  read,
  resolveLink,
  write,
} from '../../../docs/.vitepress/files.mjs'

/** The page of a folder with more files lists only their names. */
const MAX_FILES_SHOWN = 8
/** Highlighting makes a page many times larger, so larger files are shown as plain text. */
const MAX_HIGHLIGHTED_LENGTH = 5000
const LANGUAGES = /(?<=\.)(ts|tsx|mjs|js|json|jsonl|yml|yaml|py|sh|go|rs)$/

const showFile = (path) => {
  const text = read(path)
  const language = text.length > MAX_HIGHLIGHTED_LENGTH ? null : LANGUAGES.exec(path)?.[0]
  const fence = '`'.repeat(6)
  return `${fence}${language ?? ''}\n${text.trimEnd()}\n${fence}`
}

const showFolder = (folder) => {
  const files = listFiles(folder)
  const nameOf = (file) => posix.relative(folder, file)
  if (files.length <= MAX_FILES_SHOWN && !files.some(isImage))
    return files.map((file) => `## \`${nameOf(file)}\`\n\n${showFile(file)}`).join('\n\n')
  const names = new Set(files.map((file) => nameOf(file).replace(/\/.*/, '/')))
  const list = [...names].map((name) => `- \`${name}\``).join('\n')
  return `This folder of the repository contains:\n\n${list}`
}

const toPage = (path) => {
  const isMarkdown = path.endsWith('.md')
  const isSearched = ['CONTRIBUTING.md', 'SECURITY.md', 'discoveries/README.md'].includes(path)
  const header = `---\nsource: ${path}\nsearch: ${isSearched}\nprev: false\nnext: false\n---\n\n`
  if (isMarkdown) return header + read(path)
  return `${header}# \`${path}\`\n\n${isFolder(path) ? showFolder(path) : showFile(path)}\n`
}

export const writeRepositoryPages = () => {
  // A Set also iterates over the paths that the loop adds.
  const reached = new Set([...listPages('docs'), ...projectPages.map(({ path }) => path)])
  for (const path of reached) {
    if (!exists(path) || isImage(path)) continue
    if (pageOf(path).startsWith('docs/repository/')) write(pageOf(path), toPage(path))
    if (path.endsWith('.md')) for (const url of listLinks(read(path))) reached.add(resolveLink(url, path).path)
  }
}
