#!/usr/bin/env node
// The command's first lines: Node exits with 1 on an uncaught error, which would read as
// "violation found", so anything that escapes outside a run is a bug of schism's own: 255.
import { existsSync } from 'node:fs'

/** Absent until schism is built and loaded. */
let uncaught

process.on('uncaughtException', (error) => {
  const isTaken = uncaught?.passToRuns(error)
  if (process.argv.includes('--verbose') && error instanceof Error) console.error(error.stack)
  if (isTaken) return
  console.error(
    `schism: a bug in schism: ${error instanceof Error ? error.message : String(error)}`,
  )
  process.exit(255)
})
process.on('unhandledRejection', (error) => {
  throw error
})
// A reader such as `head` may leave early. The command still ends as it would have.
for (const output of [process.stdout, process.stderr])
  output.on('error', (error) => {
    if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error
  })

const entry = new URL('../dist/packed/harness/main.js', import.meta.url)
// A package comes built; a clone is built when it is first used.
if (!existsSync(entry)) {
  console.error('schism: first use of this clone: installing its packages and building it')
  const { build } = await import('../scripts/setup.mjs')
  build()
}
uncaught = await import(new URL('uncaught.js', entry).href)
await import(entry.href)
