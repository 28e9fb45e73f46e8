/** `node check/index.mjs sources|site`: prints each dead link, and exits with 1 if there is one. */
import { join } from 'node:path'
import { base, root } from '../files.mjs'
import { checkSite } from './site.mjs'
import { checkSources } from './sources.mjs'

const problems =
  process.argv[2] === 'site' ? checkSite(join(root, 'docs/.vitepress/dist'), base) : checkSources()
for (const problem of new Set(problems)) console.error(problem)
if (problems.length > 0) process.exitCode = 1
