/** The configuration of the documentation site. `npm run docs:dev` serves the site; scripts/docs/site.mjs has the other commands. */
import { slug } from 'github-slugger'
import { defineConfig } from 'vitepress'
import { base, exists, projectPages } from './files.mjs'
import { renderLikeGitHub } from './markdown.mjs'
import { search } from './search.mjs'
import { buildSidebar, kinds } from './sidebar.mjs'

export default defineConfig({
  title: 'schism',
  description: 'Fault-injection tests for replicated systems, with a proof for each violation',
  lang: 'en',
  base,
  head: [['link', { rel: 'icon', href: `${base}logo.svg` }]],
  // check/ finds dead links after the build, and dead anchors too.
  ignoreDeadLinks: true,
  srcExclude: ['**/_*.md'],
  // Keeps the sidebar and the list of pages out of each HTML file.
  metaChunk: true,
  markdown: {
    anchor: { slugify: slug },
    // GitHub shows {…} as text.
    attrs: { disable: true },
    languageAlias: { edn: 'clojure', mjs: 'js' },
    config: renderLikeGitHub,
  },
  // The search index is one large chunk, which loads only when the search opens.
  vite: { build: { chunkSizeWarningLimit: 2000, reportCompressedSize: false } },
  themeConfig: {
    logo: '/logo.svg',
    nav: [
      ...kinds.map(({ folder, text }) => ({
        text,
        link: `/${folder}/`,
        activeMatch: `^/${folder}/`,
      })),
      {
        text: 'Project',
        items: projectPages
          .filter(({ path }) => exists(path))
          .map(({ text, path }) => ({ text, link: `/repository/${path.replace(/\.md$/, '')}` })),
      },
    ],
    sidebar: buildSidebar(),
    outline: [2, 3],
    search,
  },
})
