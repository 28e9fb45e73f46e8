/** Resolves `--client` to a protocol and its clients for a user's system. */
import { type Catalog, requirePlugIn } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import type { ClientContext } from '../plugin/client.ts'
import type { DataType } from '../plugin/data-types.ts'
import type { OpenTarget, Protocol, Target } from '../plugin/protocol.ts'
import type { Claim, System } from '../plugin/system.ts'
import { NO_CLIENT, noClient } from './no-client.ts'

export interface ClientChoice {
  /** The value of `--client`: `NAME` or `NAME:ARGUMENT`. */
  readonly client: string
  /** Whether the nodes implement the optional leader query of `http` and `stdio`. */
  readonly askLeader?: boolean
  /** The system's name in results. */
  readonly name?: string
}

export interface ChosenClient {
  readonly protocol: Protocol
  readonly client: string
  /** The text after the colon in `--client NAME:ARGUMENT`. */
  readonly argument: string
  /** Returns the fields of a `System` that depend on the client. @param targetOf says how to reach a node */
  describeSystem(
    targetOf: (context: ClientContext) => Target,
  ): Pick<System, 'options' | 'clients' | 'claims' | 'primaries' | 'setUp'>
}

/** Parses `--client` and looks up its protocol in the catalog. @throws UsageError */
export const chooseClient = ({ client: asked, askLeader }: ClientChoice, catalog: Catalog): ChosenClient => {
  const [client = '', ...rest] = asked.split(':')
  const protocol = client === NO_CLIENT ? noClient : requirePlugIn('client', catalog.protocols, client)
  const argument = rest.join(':')
  if (protocol.argument === undefined && argument !== '')
    throw new UsageError(`--client ${client}:…: the client ${client} takes no argument`)
  if (protocol.argument?.required && argument === '')
    throw new UsageError(`--client ${asked}: expected ${client}:${protocol.argument.name}`)
  const { openOther, setUp, options = {} } = protocol
  const others = [...catalog.workloads.values()].flatMap(({ origin, client: type }) =>
    origin === undefined || openOther === undefined ? [] : [[type, openOther(type)]],
  )
  const clients = Object.entries<OpenTarget>({ ...Object.fromEntries(others), ...protocol.clients })
  const isPrimary = protocol.isLeaderOptional && !askLeader ? undefined : protocol.isPrimary
  const describeSystem: ChosenClient['describeSystem'] = (targetOf) => ({
    options,
    clients: Object.fromEntries(
      clients.map(([type, open]) => [type, (context: ClientContext) => open(targetOf(context))]),
    ),
    claims: (values) =>
      Object.fromEntries(
        clients.map(([type]) => [type, protocol.claims?.(values)[type as DataType] ?? assumeClaim(type)]),
      ),
    ...(setUp && {
      setUp: (request, signal) => setUp({ ...request, contexts: request.contexts.map(targetOf) }, signal),
    }),
    ...(isPrimary && {
      primaries: async (cluster, signal) => {
        const serving = cluster.nodes.filter(({ serves }) => serves)
        const leads = await Promise.all(
          serving.map((node) => isPrimary(targetOf({ cluster, node, options: {} }), signal).catch(() => false)),
        )
        return serving.filter((_, at) => leads[at]).map(({ name }) => name)
      },
    }),
  })
  return { protocol, client, argument, describeSystem }
}

/** A linearizable queue must keep the order of its elements, which few queues with several consumers promise. */
const assumeClaim = (type: string): Claim => ({
  model: type === 'queue' ? 'exactly-once' : 'linearizable',
  says: 'assumed by schism; set the guarantee with --promise',
})
