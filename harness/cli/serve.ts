/** `schism serve`: shows the runs of a store in a browser, until Ctrl-C. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { RunIndex } from '../../results/archive/index.ts'
import { isJobFolder } from '../../results/archive/job-folder.ts'
import { ciFiles } from '../../results/ci/record.ts'
import { quote } from '../../results/command-line.ts'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { shortenPath } from '../../results/replay-command.ts'
import { storeFolders } from '../../results/store.ts'
import { messageOf } from '../base/errors.ts'
import { isLoopback } from '../commands/serve/guard.ts'
import { serve } from '../commands/serve/server.ts'
import { type Arguments, defineCommand } from './command.ts'
import { checkOptions, parseCheckLimits, resolveStore, storeOption } from './shared-options.ts'

const options = {
  port: {
    type: 'integer',
    min: 0,
    max: 65_535,
    summary: 'port; 0 for any free port',
    default: 8008,
  },
  host: {
    type: 'text',
    summary: 'address to listen on; by default only this machine can connect',
    default: '127.0.0.1',
  },
  'allow-changes': {
    type: 'flag',
    summary: 'allow the page to check runs again; otherwise it is read-only',
  },
  ...checkOptions,
  ...storeOption,
} as const

export const serveCommand = defineCommand({
  options,
  examples: [
    ['serve', 'the runs in results/runs; open the address that it prints'],
    ['serve --store results/runs/ci', 'the folder of a CI job, also a downloaded one'],
    ['serve --port 0 --store /srv/runs --allow-changes', 'the page may check runs again'],
  ],
  interrupted: 'stopping',
  run: serveRuns,
})

async function serveRuns(args: Arguments<typeof options>, signal: AbortSignal): Promise<readonly Conclusion[]> {
  const folder = resolveStore(args)
  const job = isJobFolder(folder) ? folder : undefined
  const store = job === undefined ? folder : join(job, ciFiles.runs)
  const { host, port } = args
  const changes = args['allow-changes'] ? 'allowed' : 'refused'
  const served = await serve({
    store,
    job,
    host,
    port,
    changes,
    index: new RunIndex(store, true),
    budget: parseCheckLimits(args),
    failed: (error) => console.error(`schism: ${messageOf(error)}`),
  })
  const { url } = served
  if (args.json) console.log(JSON.stringify({ version: 1, url, host, port: served.port, store, changes }))
  else console.log(url)
  if (!args.quiet && !args.json) {
    console.error(
      `schism: serving ${store} (${changes === 'allowed' ? 'changes allowed' : 'read-only'}); press Ctrl-C to stop`,
    )
    if (!existsSync(folder)) console.error(`schism: ${folder} does not exist yet; its runs will appear as they start`)
    const inner = join(store, storeFolders.ci)
    if (isJobFolder(inner))
      console.error(`schism: to see the last CI job, run: npx schism serve --store ${quote(shortenPath(inner))}`)
    if (!isLoopback(host))
      console.error('schism: warning: other machines can connect, and anyone with the address can see all runs')
  }
  await new Promise<void>((end) => signal.addEventListener('abort', () => end(), { once: true }))
  await served.close()
  return [VALID]
}
