/** `node check.mjs sources|site`: prints each dead link, and exits with 1 if there is one. */
import { join } from 'node:path'
import { base, root } from '../../../docs/.vitepress/files.mjs'
import { checkSite } from './check-site.mjs'
import { checkSources } from './check-sources.mjs'

const problems = process.argv[2] === 'site' ? checkSite(join(root, 'docs/.vitepress/dist'), base) : checkSources()
for (const problem of new Set(problems)) console.error(problem)
if (problems.length > 0) process.exitCode = 1
