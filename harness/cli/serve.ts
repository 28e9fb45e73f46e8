/** `schism serve`: shows the runs of a store in a browser, until Ctrl-C. */
import { resolve } from 'node:path'
import { RunIndex } from '../../results/archive/index.ts'
import { type ExitCode, exitCodes, messageOf } from '../errors.ts'
import { isLoopback } from '../serve/guard.ts'
import { serve } from '../serve/server.ts'
import {
  type Arguments,
  budgetOptions,
  type Command,
  jsonOption,
  parseBudget,
  storeOption,
  valueOption,
} from './command.ts'
import { readQueueAddress } from './queue-option.ts'

export const serveCommand: Command = {
  command: 'serve',
  describe: 'browse, compare and watch runs and campaigns in a browser, until Ctrl-C',
  options: {
    port: valueOption('port; 0 for any free port', { default: '8008' }),
    host: valueOption('address to listen on; by default only this machine can connect', {
      default: '127.0.0.1',
    }),
    'allow-changes': {
      type: 'boolean',
      describe: 'allow the page to check runs again; otherwise it is read-only',
    },
    queue: {
      type: 'string',
      describe: "also serve BullMQ's dashboard of this Redis; without an address: $SCHISM_QUEUE",
    },
    store: storeOption,
    ...budgetOptions,
    json: { ...jsonOption, describe: 'print one JSON document when the server is ready' },
  },
  examples: [
    ['serve', 'the runs in results/runs; open the address that it prints'],
    ['serve --port 0 --store /srv/runs --allow-changes', 'the page may check runs again'],
  ],
  interrupted: 'stopping',
  run: serveRuns,
}

async function serveRuns(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const store = resolve(args.text('store')!)
  const host = args.text('host')!
  const changes = args.flag('allow-changes') ? 'allowed' : 'refused'
  const port = args.whole('port', 0, 65_535)!
  const queue = readQueueAddress(args)
  const board =
    queue !== undefined && (await (await import('../serve/dashboard.ts')).openDashboard(queue))
  const served = await serve({
    ...(board && { dashboard: board.answer }),
    ...{ store, host, port, changes },
    index: new RunIndex(store),
    budget: parseBudget(args),
    failed: (error) => console.error(`schism: ${messageOf(error)}`),
  })
  const { url } = served
  if (args.flag('json'))
    console.log(JSON.stringify({ version: 1, url, host, port: served.port, store, changes }))
  else console.log(url)
  if (!args.flag('quiet') && !args.flag('json')) {
    console.error(
      `schism: serving ${store} (${changes === 'allowed' ? 'changes allowed' : 'read-only'}); press Ctrl-C to stop`,
    )
    if (!isLoopback(host))
      console.error(
        'schism: warning: other machines can connect, and anyone with the address can see all runs',
      )
  }
  await new Promise<void>((end) => signal.addEventListener('abort', () => end(), { once: true }))
  await served.close()
  if (board) board.close()
  return exitCodes.valid
}
