/** Finds the repository's files and reads their Markdown as GitHub does. All paths are relative to the repository's root. */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import GithubSlugger from 'github-slugger'
import MarkdownIt from 'markdown-it'

export const root = fileURLToPath(new URL('../..', import.meta.url))

/** The URL path of the site. GitHub Pages serves a project below /NAME/. */
export const base = `${process.env.DOCS_BASE ?? ''}/`.replace(/\/+$/, '/')

export const read = (path) => readFileSync(join(root, path), 'utf8')

export const exists = (path) => existsSync(join(root, path))

export const isFolder = (path) => exists(path) && statSync(join(root, path)).isDirectory()

export const write = (path, content) => {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), content)
}

/** Matches the files that .gitignore lists. They do not exist on GitHub, so a page must not link to them. */
const GENERATED = [
  /(^|\/)(\.git|node_modules|dist)(\/|$)/,
  /(^|\/)results\/runs(\/|$)/,
  /^docs\/(repository|public\/generated|\.vitepress\/(cache|\.temp))(\/|$)/,
  /^docs\/reference\/api\/(?!index\.md$)./,
]

export const isGenerated = (path) => GENERATED.some((pattern) => pattern.test(path))

/** Lists the files below a folder, without the generated ones. */
export const listFiles = (folder = '.') =>
  readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name)
    if (isGenerated(path)) return []
    return entry.isDirectory() ? listFiles(path) : [path]
  })

export const listPages = (folder) => listFiles(folder).filter((path) => path.endsWith('.md'))

export const isImage = (path) => /\.(png|svg|jpe?g|gif|webp)$/.test(path)

export const isExternal = (url) => /^([a-z][a-z+.-]*:|\/\/)/i.test(url)

/** Resolves a relative link in the file `from`. The anchor is returned without its `#`. */
export const resolveLink = (url, from) => {
  const [target, anchor = ''] = url.split('#').map(decodeURIComponent)
  const path = target === '' ? from : posix.join(posix.dirname(from), target)
  return { path: path.replace(/\/$/, ''), anchor }
}

const markdown = new MarkdownIt({ html: true })

export const parse = (text) => markdown.parse(text.replace(/^---\n[\s\S]*?\n---\n/, ''), {})

const flatten = (tokens) => tokens.flatMap((token) => [token, ...(token.children ?? [])])

/** The text of inline tokens, without formatting. */
export const plainText = (tokens) =>
  tokens
    .filter(({ type }) => type === 'text' || type === 'code_inline')
    .map(({ content }) => content)
    .join('')

const listAttributes = (token, names) =>
  token.type.startsWith('html_')
    ? [...token.content.matchAll(new RegExp(`\\s(?:${names})="([^"]*)"`, 'g'))].map(([, v]) => v)
    : []

/** Lists the targets of all links and images in a Markdown text, except for those on other hosts. */
export const listLinks = (text) =>
  flatten(parse(text))
    .flatMap((token) => [
      token.attrGet('href'),
      token.attrGet('src'),
      ...listAttributes(token, 'href|src|srcset'),
    ])
    .filter((url) => url !== null && !isExternal(url))

/** Its method `slug` gives the anchor of each heading of one page, as GitHub does. */
export const createSlugger = () => new GithubSlugger()

/** Lists the anchors that GitHub creates for a Markdown text. */
export const listAnchors = (text) => {
  const slugger = createSlugger()
  return flatten(parse(text)).flatMap((token, at, tokens) =>
    token.type === 'heading_open'
      ? [slugger.slug(plainText(tokens[at + 1].children))]
      : listAttributes(token, 'id|name'),
  )
}

export const projectPages = [
  { text: 'README', path: 'README.md' },
  { text: 'Discoveries', path: 'discoveries/README.md' },
  { text: 'Changelog', path: 'CHANGELOG.md' },
  { text: 'Contributing', path: 'CONTRIBUTING.md' },
  { text: 'Security', path: 'SECURITY.md' },
  { text: 'License', path: 'LICENSE' },
]

/** Returns the Markdown file from which the site renders a file or folder of the repository. */
export const pageOf = (path) => {
  if (/^docs\/.*\.md$/.test(path)) return path
  if (/^docs(\/|$)/.test(path) && exists(`${path}/index.md`)) return `${path}/index.md`
  // VitePress ignores names that begin with a dot.
  return `docs/repository/${path.replaceAll(/(?<=^|\/)\./g, 'dot-').replace(/\.md$/, '')}.md`
}
