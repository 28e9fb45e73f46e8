/** `schism cluster`: `startCluster` behind HTTP, so that a test in any language can inject faults. */
import { once } from 'node:events'
import { fstatSync } from 'node:fs'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { omitUndefined } from '../../results/defined.ts'
import { UsageError } from '../base/errors.ts'
import { serveCluster } from '../library/cluster/server.ts'
import { startCluster } from '../library/cluster/start.ts'
import type { ClusterSource, FaultName } from '../library/cluster/types.ts'
import { type Arguments, defineCommand, splitLists } from './command.ts'
import { parsePairs, plugInOptions, resolveStore, storeOption } from './shared-options.ts'
import { systemArgument, systemOptions } from './system-options.ts'

const OWNER_POLL_MS = 500

const options = {
  compose: systemOptions.compose,
  'env-file': systemOptions['env-file'],
  service: {
    ...systemOptions.service,
    summary: 'with --compose: services that take faults; default: all',
  },
  helper: systemOptions.helper,
  'allow-capability': systemOptions['allow-capability'],
  'allow-mount': systemOptions['allow-mount'],
  option: { ...plugInOptions.option, summary: 'name=value: option of the system' },
  ...storeOption,
} as const

export const clusterCommand = defineCommand({
  positional: systemArgument,
  parameters: {
    nodes: undefined,
    systemVersion: undefined,
    seed: 'chooses the nodes for targets such as "one"',
    faults: 'faults to prepare for; only disk faults, membership:grow and version need that',
  },
  options,
  common: ['compose', 'service', 'faults', 'nodes', 'seed'],
  examples: [
    ['cluster --compose compose.yaml', 'prints {"url", "token"} when the services are ready'],
    ['cluster etcd --nodes 3', 'a built-in system'],
  ],
  interrupted: 'removing the containers',
  run: runCluster,
})

/**
 * Aborts when the caller has gone: it has closed the pipe to standard input, or this process has got another parent.
 */
const watchCaller = (): Disposable & { readonly signal: AbortSignal } => {
  const gone = new AbortController()
  const parent = process.ppid
  const timer = setInterval(() => process.ppid === parent || gone.abort(), OWNER_POLL_MS)
  const input = fstatSync(0)
  const pipe = input.isFIFO() || input.isSocket() ? process.stdin : undefined
  pipe?.on('close', () => gone.abort()).resume()
  return {
    signal: gone.signal,
    [Symbol.dispose]: () => {
      clearInterval(timer)
      pipe?.destroy()
    },
  }
}

const parseSource = (args: Arguments<typeof systemArgument & typeof options>): ClusterSource => {
  if (args.compose.length === 0 && args.system === undefined)
    throw new UsageError('expected --compose FILE, or a system from "schism list"')
  if (args.system !== undefined && args.compose.length > 0)
    throw new UsageError(`--compose: cannot be combined with the system ${args.system}`)
  const services = splitLists(args.service)
  return (
    args.system ?? {
      compose: args.compose,
      envFiles: args['env-file'],
      ...(services.length > 0 && { services }),
      helpers: splitLists(args.helper),
      allowCapabilities: splitLists(args['allow-capability']),
      allowMounts: args['allow-mount'],
    }
  )
}

async function runCluster(
  args: Arguments<typeof systemArgument & typeof options>,
  signal: AbortSignal,
): Promise<readonly Conclusion[]> {
  const source = parseSource(args)
  const { nodes, systemVersion: version, seed, faults } = args.parameters
  using caller = watchCaller()
  const over = AbortSignal.any([signal, caller.signal])
  try {
    const cluster = await startCluster(source, {
      ...omitUndefined({
        nodes,
        version,
        seed,
        faults: faults as readonly FaultName[] | undefined,
      }),
      options: parsePairs(args.option),
      signal: over,
      onProgress: (line) => args.quiet || console.error(line),
    })
    const server = await serveCluster(cluster, resolveStore(args))
    console.log(JSON.stringify({ version: 1, url: server.url, token: server.token }))
    if (!over.aborted) await once(over, 'abort')
    server.close()
    await cluster.stop()
  } catch (error) {
    if (!caller.signal.aborted) throw error
  }
  return [VALID]
}
