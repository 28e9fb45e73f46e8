/** The versions of MongoDB, and how its servers start. */
import type { Image, NodeSpec, Options, OptionValues, Peer } from '../../harness/index.ts'
import { DATA_FOLDER } from '../shared/nodes.ts'
import { PORT } from './connection.ts'
import { clientOptions } from './options.ts'

const NEWEST = '8.3.7'

const toImage = (version: string): Image => ({ conda: [`mongodb=${version}`], arm64: 'none' })

export const releases = {
  version: NEWEST,
  image: toImage(NEWEST),
  versions: Object.fromEntries(['4.2.6', '4.2.8', '6.0.16', '7.0.34', '8.0.23'].map((one) => [one, toImage(one)])),
}

export const systemOptions = {
  ...clientOptions,
  failpoints: {
    type: 'flag',
    summary: 'enables test commands, so that the commands of a plan can use configureFailPoint',
    default: false,
  },
} as const satisfies Options

export type SystemOptions = OptionValues<typeof systemOptions>

/** How the other servers address a node. */
export const hostOf = ({ address }: Pick<Peer, 'address'>): string => `${address}:${PORT}`

export const getMajorVersion = (version = NEWEST): number => Number.parseInt(version, 10)

const setParameters = (parameters: Readonly<Record<string, number | boolean>>): readonly string[] =>
  Object.entries(parameters).map(([name, value]) => `--setParameter=${name}=${value}`)

const listCommonArguments = ({ failpoints }: SystemOptions): readonly string[] => [
  `--port=${PORT}`,
  '--bind_ip_all',
  '--quiet',
  ...setParameters({ diagnosticDataCollectionEnabled: false, enableTestCommands: failpoints }),
]

/** Since 5.0, a server keeps serving for 15 s after SIGTERM. Faults would kill it before its shutdown began. */
const shortenShutdown = ({ version }: Peer, parameter: string): readonly string[] =>
  getMajorVersion(version) >= 5 ? setParameters({ [parameter]: 500 }) : []

/** @param role the arguments that name the replica set, and its part in a sharded cluster */
export const specifyServer = (node: Peer, options: SystemOptions, role: readonly string[]): NodeSpec => ({
  argv: [
    ...['sh', '-c', `mkdir -p ${DATA_FOLDER}/db && exec mongod "$@"`, 'mongod'],
    ...role,
    `--dbpath=${DATA_FOLDER}/db`,
    '--wiredTigerCacheSizeGB=0.25',
    '--oplogSize=100',
    ...listCommonArguments(options),
    ...shortenShutdown(node, 'shutdownTimeoutMillisForSignaledShutdown'),
    // By default, the transaction of a lost client or router would block its documents for 60 s.
    ...setParameters({ transactionLifetimeLimitSeconds: 10 }),
  ],
  dataFolder: DATA_FOLDER,
})

/** @param configServers the replica set with the cluster's metadata, as `NAME/HOST,HOST` */
export const specifyRouter = (node: Peer, options: SystemOptions, configServers: string): NodeSpec => ({
  argv: [
    'mongos',
    `--configdb=${configServers}`,
    ...listCommonArguments(options),
    ...shortenShutdown(node, 'mongosShutdownTimeoutMillisForSignaledShutdown'),
  ],
  // A router stores nothing, but disk faults need a data folder on every node.
  dataFolder: DATA_FOLDER,
})
