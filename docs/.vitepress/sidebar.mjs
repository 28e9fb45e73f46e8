/**
 * Builds the sidebar from the index pages of each kind of documentation, so that GitHub and the site list the same pages.
 * In an index page, each `##` heading is a group, and each list item that begins with a link is an entry.
 */
import { exists, parse, plainText, read, resolveLink } from './files.mjs'

export const kinds = [
  { folder: 'tutorials', text: 'Tutorials' },
  { folder: 'guides', text: 'Guides' },
  { folder: 'concepts', text: 'Concepts' },
  { folder: 'reference', text: 'Reference' },
]

/** @returns {{ group: string | undefined, text: string, path: string }[]} */
export const listEntries = (index) => {
  let group
  return parse(read(index)).flatMap(({ type, tag }, at, tokens) => {
    if (type === 'heading_open' && tag === 'h2') group = plainText(tokens[at + 1].children)
    const inline = type === 'list_item_open' ? (tokens[at + 2].children ?? []) : []
    if (inline[0]?.type !== 'link_open') return []
    const end = inline.findIndex((token) => token.type === 'link_close')
    const { path } = resolveLink(inline[0].attrGet('href'), index)
    return [{ group, text: plainText(inline.slice(0, end)), path }]
  })
}

const API_INDEX = 'docs/reference/api/index.md'
const API_PAGES = 'docs/reference/api/_pages.md'

const toItem = ({ text, path }) => ({
  text,
  link: path.replace(/^docs|(index)?\.md$/g, ''),
  ...(path === API_INDEX && exists(API_PAGES)
    ? { collapsed: true, items: listEntries(API_PAGES).map(toItem) }
    : {}),
})

const listItems = (folder) => {
  const entries = listEntries(`docs/${folder}/index.md`).filter(({ path }) =>
    path.startsWith(`docs/${folder}/`),
  )
  return [...new Set(entries.map(({ group }) => group))].flatMap((text) => {
    const items = entries.filter(({ group }) => group === text).map(toItem)
    return text === undefined || items.length === 0 ? items : [{ text, items }]
  })
}

/** VitePress expands the kind that contains the current page. */
export const buildSidebar = () =>
  kinds.map(({ folder, text }) => ({
    text,
    link: `/${folder}/`,
    collapsed: folder !== 'tutorials',
    items: listItems(folder),
  }))
