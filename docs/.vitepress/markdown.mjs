/** markdown-it plug-ins that let the site render pages that are written for GitHub. */
import { posix, relative, sep } from 'node:path'
import { isExternal, isImage, pageOf, resolveLink, root } from './files.mjs'

/** Points links to source files and to pages outside docs/ at their copies on the site. */
const rewriteLinks = ({ tokens, env }) => {
  if (env.path === undefined) return
  const page = relative(root, env.path).replaceAll(sep, '/')
  const rewrite = (url) => {
    if (isExternal(url) || url.startsWith('#')) return url
    const { path, anchor } = resolveLink(url, env.frontmatter?.source ?? page)
    const target = posix.relative(posix.dirname(page), isImage(path) ? path : pageOf(path))
    return `./${target}${anchor && `#${anchor}`}`
  }
  for (const token of tokens.flatMap((block) => [block, ...(block.children ?? [])])) {
    for (const name of ['href', 'src'])
      if (token.attrGet(name)) token.attrSet(name, rewrite(token.attrGet(name)))
    if (token.type.startsWith('html_'))
      token.content = token.content.replaceAll(/(?<=\s(?:src|srcset)=")[^"]*/g, rewrite)
  }
}

const PICTURE =
  /<picture>\s*<source media="\(prefers-color-scheme: dark\)" srcset="([^"]*)"\s*\/?>\s*<img ([^>]*)>\s*<\/picture>/g

/** A `<picture>` follows the theme of the operating system. Two images can follow the site's switch. */
const splitPictures = (html) =>
  html.replaceAll(PICTURE, (_, dark, attributes) => {
    const darkAttributes = attributes.replace(/src="[^"]*"/, `src="${dark}"`)
    return `<p><img class="light-only" ${attributes}><img class="dark-only" ${darkAttributes}></p>`
  })

/** GitHub hides the comment `<!-- report: NAME -->`. The site shows that report in its place. */
const embedReports = (html) =>
  html.replaceAll(/<!-- report: ([\w-]+) -->/g, '<ExampleReport name="$1" />')

const rewriteHtml = ({ tokens }) => {
  for (const token of tokens)
    if (token.type === 'html_block') token.content = embedReports(splitPictures(token.content))
}

export const renderLikeGitHub = (md) => {
  md.core.ruler.push('rewrite-links', rewriteLinks)
  md.core.ruler.push('rewrite-html', rewriteHtml)
  const { rules } = md.renderer
  const { fence, code_inline: code, text } = rules
  // Vue would drop a line break between two elements, such as code and a link.
  rules.softbreak = () => ' '
  // Vue would evaluate {{ … }}.
  rules.code_inline = (...args) => code(...args).replace('<code', '<code v-pre')
  rules.text = (...args) => text(...args).replaceAll('{{', '{<!---->{')
  rules.fence = (tokens, at, ...rest) =>
    tokens[at].info.trim() === 'mermaid'
      ? `<MermaidDiagram source="${encodeURIComponent(tokens[at].content)}" />`
      : fence(tokens, at, ...rest)
}
