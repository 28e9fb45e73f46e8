#!/usr/bin/env node
// The entry point of the `schism` command. It makes an uncaught error outside a run exit with 255, which means a bug in
// schism. Node's default of 1 would mean "violation found".
import { existsSync } from 'node:fs'

// npm only warns about `engines`, and an older Node would fail in the middle of a run.
const OLDEST_NODE = 26
if (Number.parseInt(process.versions.node, 10) < OLDEST_NODE) {
  console.error(`schism: ${process.execPath} is Node ${process.versions.node}, expected Node ${OLDEST_NODE} or later`)
  process.exit(253)
}

/** The module that passes uncaught errors to the active runs. It is undefined until schism is built and loaded. */
let uncaught

process.on('uncaughtException', (error) => {
  const isHandled = uncaught?.abortRunsWithError(error)
  if (process.argv.includes('--verbose') && error instanceof Error) console.error(error.stack)
  if (isHandled) return
  console.error(`schism: a bug in schism: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(255)
})
process.on('unhandledRejection', (error) => {
  throw error
})
// Ignore write errors after a reader such as `head` has closed the pipe, so that the command still finishes with its
// normal exit code.
for (const output of [process.stdout, process.stderr])
  output.on('error', (error) => {
    if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error
  })

const entry = new URL('../dist/packed/harness/main.js', import.meta.url)
// Build schism on first use in a git clone. The npm package is already built.
if (!existsSync(entry)) {
  const setup = new URL('../scripts/setup.mjs', import.meta.url)
  if (!existsSync(setup)) {
    console.error(
      'schism: npm installed this copy without building it; install it again with --ignore-scripts=false, ' +
        'or install the file that "npm pack --ignore-scripts=false GIT_URL" writes',
    )
    process.exit(253)
  }
  console.error('schism: first use of this clone: installing its packages and building it')
  const { build } = await import(setup.href)
  build()
}
uncaught = await import(new URL('base/uncaught.js', entry).href)
await import(entry.href)
