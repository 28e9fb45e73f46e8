/**
 * Generates one page for each entry of the package, from the declaration files of the last build. TypeDoc does not
 * fit: it needs an older compiler, and it omits the types that public signatures use but no entry exports.
 */
import { readFileSync } from 'node:fs'
import { createSlugger, write } from '../../../docs/.vitepress/files.mjs'
import { listExports, listReferencedDeclarations, listUsed, packageEntryPoints } from '../../api/declarations.mjs'

const SECTIONS = { function: 'Functions', value: 'Classes and constants', type: 'Types' }

/** Escapes `<` outside code, where Vue would read it as the start of an element. */
const escapeTags = (text) => text.replaceAll(/(```[\s\S]*?```|`[^`]*`)|</g, (_, code) => code ?? '&lt;')

const toMarkdown = (docstring) =>
  escapeTags(docstring.replaceAll(/\/\*\* ?|\s*\*\//g, '\n').replaceAll(/^ *\* ?/gm, ''))
    .replaceAll(/^@example\s*/gm, '\n**Example**\n\n')
    .replaceAll(/^@param (\S+) /gm, '\n**Parameter** `$1`: ')
    .replaceAll(/^@throws (\w*Error)\b/gm, '\n**Throws** `$1`')
    .replaceAll(/^@(\w)(\w+)/gm, (_, first, rest) => `\n**${first.toUpperCase()}${rest}**`)
    .trim()

/** Assigns each declaration the anchor that its heading will get. Names that differ only in case get a number. */
const layOut = (page, named) => {
  const slugger = createSlugger()
  slugger.slug(page.title)
  const sections = Object.entries(SECTIONS).flatMap(([kind, heading]) => {
    const own = named.filter(([, declaration]) => declaration.kind === kind)
    if (own.length === 0) return []
    slugger.slug(heading)
    const items = own.map(([name, declaration]) => ({
      name,
      declaration,
      url: `${page.file}#${slugger.slug(name)}`,
    }))
    return [{ heading, items }]
  })
  return { ...page, sections, items: sections.flatMap(({ items }) => items) }
}

const layOutEntry = ({ name, types }) => {
  const exported = listExports(types)
  const foreign = exported.filter(([, declaration]) => !declaration).map(([one]) => `\`${one}\``)
  const header = /^\/\*\*[\s\S]*?\*\//.exec(readFileSync(types, 'utf8'))?.[0] ?? ''
  const introduction = [
    toMarkdown(header).replaceAll(/`?docs\/([\w/-]+\.md)`?/g, '[the guide](../../$1)'),
    foreign.length > 0 ? `This entry also re-exports ${foreign.join(', ')} from other packages.` : '',
  ].join('\n\n')
  return layOut(
    { title: name, file: `${name.replace('/', '-')}.md`, introduction },
    exported.filter(([, declaration]) => declaration),
  )
}

const layOutSupportingTypes = (entryPages) => {
  const exported = entryPages.flatMap(({ items }) => items.map(({ declaration }) => declaration))
  const others = listReferencedDeclarations(exported)
    .filter((declaration) => !exported.includes(declaration))
    .toSorted((a, b) => a.name.localeCompare(b.name, 'en'))
  const introduction = 'The signatures of the API use these declarations, but no entry exports them by name.'
  return layOut(
    { title: 'Supporting types', file: 'supporting-types.md', introduction },
    others.map((declaration) => [declaration.name, declaration]),
  )
}

const renderItem = ({ name, declaration }, linkable) => {
  const links = listUsed(declaration)
    .filter((used) => used !== declaration)
    .map((used) => linkable.find((item) => item.declaration === used))
    .map((item) => `[\`${item.declaration.name}\`](${item.url})`)
  const [description, ...examples] = toMarkdown(declaration.docstring).split(/(?=\*\*Example)/)
  return [
    `### ${name}`,
    description,
    `\`\`\`\`ts\n${declaration.documentedSignature}\n\`\`\`\``,
    links.length > 0 ? `Uses ${links.join(', ')}.` : '',
    ...examples,
  ]
}

const renderPage = (page, pages) => {
  // A type that several entries export is linked on the current page if possible.
  const linkable = [page, ...pages].flatMap(({ items }) => items)
  const sections = page.sections.flatMap(({ heading, items }) => [
    `## ${heading}`,
    ...items.flatMap((item) => renderItem(item, linkable)),
  ])
  const header = '---\npageClass: api\n---'
  return `${[header, `# ${page.title}`, page.introduction, ...sections].join('\n\n')}\n`
}

export const writeApiPages = () => {
  const entryPages = packageEntryPoints.map(layOutEntry)
  const pages = [...entryPages, layOutSupportingTypes(entryPages)]
  for (const page of pages) write(`docs/reference/api/${page.file}`, renderPage(page, pages))
  // The sidebar and docs/reference/api/index.md include this list.
  const list = pages.map(({ title, file }) => `- [${title}](${file})\n`)
  write('docs/reference/api/_pages.md', list.join(''))
}
