/** Checks the built site: each link leads to an existing file and anchor, and no page loads from another host. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { isExternal } from '../../../docs/.vitepress/files.mjs'

const REFERENCE = /<(a|img|source|script|link|iframe)\s(?:[^>]*?\s)?(?:href|src|srcset)="([^"]*)"/g

/** @param {Map<string, string>} files the HTML of each page by its URL path; other files have an empty text */
export const checkSiteLinks = (files) =>
  [...files].flatMap(([page, html]) =>
    [...html.matchAll(REFERENCE)].flatMap(([, element, url]) => {
      if (url.startsWith('data:')) return []
      if (isExternal(url)) return element === 'a' ? [] : [`${page}: loads ${url} from another host`]
      const { pathname, hash } = new URL(url, `http://site${page}`)
      const target = files.get(decodeURIComponent(pathname).replace(/\/$/, '/index.html'))
      if (target === undefined) return [`${page}: ${url} does not exist on the site`]
      const anchor = decodeURIComponent(hash.slice(1))
      const hasAnchor = target === '' || anchor === '' || target.includes(` id="${anchor}"`)
      return hasAnchor ? [] : [`${page}: ${pathname} has no anchor #${anchor}`]
    }),
  )

export const checkSite = (folder, base) => {
  const files = readdirSync(folder, { recursive: true }).map((file) => {
    const path = file.replaceAll(sep, '/')
    // Reports render in the browser, and their own policy forbids all requests.
    const isPage = path.endsWith('.html') && !path.startsWith('generated/')
    return [base + path, isPage ? readFileSync(join(folder, file), 'utf8') : '']
  })
  return checkSiteLinks(new Map(files))
}
