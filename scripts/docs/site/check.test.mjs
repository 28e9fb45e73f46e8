/** Proves that the link check can fail. It uses node:test, because vitest runs without the packages of docs/. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkSiteLinks } from './check-site.mjs'
import { checkMentions, checkPage, checkSidebar } from './check-sources.mjs'

const check = (text) => checkPage('docs/guides/ci.md', text)

test('links to existing pages, headings and source files pass, and code blocks are ignored', () => {
  const links = '[a](../reference/commands.md#exit-codes) [b](../../package.json) `[c](gone.md)`'
  assert.deepEqual(check(links), [])
})

for (const [problem, text, message] of [
  ['a missing page', '| a |\n| - |\n| [a](gone.md) |', /docs\/guides\/gone.md does not exist/],
  ['a missing heading', '[a](../reference/commands.md#gone)', /has no heading #gone/],
  ['a missing image', '![a](gone.png)', /gone.png does not exist/],
  ['a missing dark image', '<picture>\n<source srcset="gone.png">\n</picture>', /gone.png/],
  ['a link to a generated page', '[a](../reference/api/schism.md)', /is generated/],
  ['an unknown embedded report', '<!-- report: gone -->', /has no report gone/],
])
  test(`the check reports ${problem}`, () => assert.match(check(text).join(), message))

test('the check reports a missing page that a message names', () => {
  assert.deepEqual(checkMentions('a.ts', "'See docs/gone.md or docs/guides/ci.md.'"), [
    'a.ts: docs/gone.md does not exist',
  ])
})

test('the check reports a page that is missing from the sidebar', () => {
  assert.match(checkSidebar(['docs/guides/ci.md', 'docs/guides/new.md']).join(), /^[^,]*new.md/)
})

test('the check reports dead links and requests to other hosts in the built site', () => {
  const html = [
    '<h1 id="top"><a href="./#top"><a href="https://example.com">',
    '<a href="#gone"><a class="x" href="gone.html"><img src="https://example.com/a.png">',
  ].join('')
  assert.deepEqual(checkSiteLinks(new Map([['/index.html', html]])), [
    '/index.html: /index.html has no anchor #gone',
    '/index.html: gone.html does not exist on the site',
    '/index.html: loads https://example.com/a.png from another host',
  ])
})
