/** Checks the links of the repository as GitHub shows it. Each function returns one message for each problem. */
import {
  exists,
  isGenerated,
  listAnchors,
  listFiles,
  listLinks,
  listPages,
  read,
  resolveLink,
} from '../../../docs/.vitepress/files.mjs'
import { kinds, listEntries } from '../../../docs/.vitepress/sidebar.mjs'
import { reports } from './reports.mjs'

const anchorsByPage = new Map()

const whyDead = ({ path, anchor }) => {
  if (isGenerated(path)) return `${path} is generated, so it does not exist on GitHub`
  if (path.startsWith('..') || !exists(path)) return `${path} does not exist`
  if (anchor === '' || !path.endsWith('.md')) return undefined
  if (!anchorsByPage.has(path)) anchorsByPage.set(path, listAnchors(read(path)))
  return anchorsByPage.get(path).includes(anchor) ? undefined : `${path} has no heading #${anchor}`
}

const report = (file, targets) =>
  targets.flatMap((target) => whyDead(target) ?? []).map((reason) => `${file}: ${reason}`)

/** Finds links to missing pages, headings and images, and embedded reports that the build does not render. */
export const checkPage = (page, text = read(page)) => [
  ...report(
    page,
    listLinks(text).map((url) => resolveLink(url, page)),
  ),
  ...[...text.matchAll(/^<!-- report: (.*) -->/gm)]
    .filter(([, name]) => !(name in reports))
    .map(([, name]) => `${page}: scripts/docs/site/reports.mjs has no report ${name}`),
]

/** Finds messages and comments that name a missing page, such as "See docs/guides/ci.md". */
export const checkMentions = (file, text = read(file)) =>
  report(
    file,
    [...text.matchAll(/(?<![\w/.-])docs\/[\w/-]+\.(?:md|json)\b(?:#[\w-]+)?/g)].map(([mention]) =>
      resolveLink(mention, '.'),
    ),
  )

/** Finds pages that no index page lists. The sidebar would lack them. */
export const checkSidebar = (pages = listPages('docs')) => {
  const indexes = kinds.map(({ folder }) => `docs/${folder}/index.md`)
  const listed = indexes.flatMap((index) =>
    listEntries(index)
      .map(({ path }) => path)
      .filter((path) => path.startsWith(index.replace('index.md', ''))),
  )
  return pages
    .filter((page) => !['docs/index.md', ...indexes, ...listed].includes(page))
    .map((page) => `${page}: missing from the sidebar. List it in the index.md of its kind.`)
}

export const checkSources = () => {
  const files = listFiles()
  const code = files.filter(
    (file) => /\.(m?[jt]sx?|ya?ml|sh|py)$/.test(file) && !/^(docs\/\.vitepress|scripts\/docs\/site)\//.test(file),
  )
  return [
    ...files.filter((file) => file.endsWith('.md')).flatMap((page) => checkPage(page)),
    ...code.flatMap((file) => checkMentions(file)),
    ...checkSidebar(),
  ]
}
