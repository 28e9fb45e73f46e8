/**
 * The commands for the documentation site. The site's tools have their own package, docs/package.json, which this
 * script installs on first use.
 *
 *   npm run docs:links     checks the links in all Markdown files and the pages that source files name; needs no build
 *   npm run docs:build     also builds the site into docs/.vitepress/dist/, and checks its links
 *   npm run docs:preview   serves the built site
 *   npm run docs:dev       serves the site, and reloads a page when its file changes
 *
 * `-- --no-build` reuses the last build of schism. Other options go to VitePress. DOCS_BASE=/NAME/ builds for a URL
 * with that path.
 */
import { build, installDocsTools, run } from '../setup.mjs'

const [command, ...options] = process.argv.slice(2)

const node = (...argv) => run(process.execPath, argv)

const vitepress = () =>
  node(
    'docs/node_modules/vitepress/bin/vitepress.js',
    command,
    'docs',
    ...options.filter((option) => option !== '--no-build'),
  )

const checkLinks = (where) => node('scripts/docs/site/check.mjs', where)

const generate = () => {
  if (!options.includes('--no-build')) build()
  node('scripts/docs/site/generate.mjs')
}

const steps = {
  links: [() => checkLinks('sources')],
  build: [generate, vitepress, () => checkLinks('sources'), () => checkLinks('site')],
  preview: [vitepress],
  dev: [generate, vitepress],
}

installDocsTools()
for (const step of steps[command]) step()
