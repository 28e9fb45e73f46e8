/** Generates the parts of the site that git ignores. It needs a build of schism. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { read, root, write } from '../../../docs/.vitepress/files.mjs'
import { writeApiPages } from './api.mjs'
import { writeReports } from './reports.mjs'
import { writeRepositoryPages } from './repository.mjs'

const oldApiPages = readdirSync(join(root, 'docs/reference/api'))
  .filter((name) => name !== 'index.md')
  .map((name) => `reference/api/${name}`)
for (const path of ['repository', 'public/generated', ...oldApiPages])
  rmSync(join(root, 'docs', path), { recursive: true, force: true })

writeApiPages()
writeRepositoryPages()
writeReports()
// Mermaid's own bundle is served as it is, because bundling it again would double the time of the build.
write('docs/public/generated/mermaid.js', read('docs/node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js'))
