/** Builds an HTML page with an inline script and style, and a Content-Security-Policy that blocks everything else. */
import { createHash } from 'node:crypto'
import type { PageFiles } from './page-build.ts'

/** A Content-Security-Policy that admits the page's script and style by their hashes. */
export const contentPolicy = ({ script, style }: PageFiles, directives: readonly string[]): string =>
  [
    `default-src 'none'`,
    `script-src ${hash(script)}`,
    `style-src ${hash(style)}`,
    `img-src data:`,
    `base-uri 'none'`,
    `form-action 'none'`,
    ...directives,
  ].join('; ')

const hash = (code: string): string => `'sha256-${createHash('sha256').update(code).digest('base64')}'`

/** Assembles an HTML document. `head` and `body` are lists of HTML elements, written one per line. */
export const htmlPage = (title: string, style: string, head: readonly string[], body: readonly string[]): string =>
  [
    '<!doctype html>',
    '<html lang="en">',
    '<head>',
    '<meta charset="utf-8">',
    ...head,
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    // Without an icon, Firefox asks the server for one, and logs an error because the policy forbids that.
    '<link rel="icon" href="data:,">',
    `<title>${title}</title>`,
    `<style>${checkInlineCode(style)}</style>`,
    '</head>',
    '<body>',
    ...body,
    '</body>',
    '</html>',
    '',
  ].join('\n')

/**
 * Returns the code unchanged after checking that it is safe to inline.
 * @throws if it could close its HTML element
 */
export const checkInlineCode = (code: string): string => {
  if (/<\/(script|style)|<!--/i.test(code)) throw new Error('the page’s code would end its element')
  return code
}
