/**
 * How ZooKeeper servers start: with the limits of the sample configuration (zoo_sample.cfg) and shorter ticks. The
 * class path lists only the needed packages, because the folder contains several loggers that conflict.
 */

import type { NodeSpec, Peer } from '../../harness/index.ts'
import { DATA_FOLDER, getNodeNumber } from '../shared/nodes.ts'
import type { ZookeeperOptions } from './options.ts'

export const CLIENT_PORT = 2181
const QUORUM_PORT = 2888
const ELECTION_PORT = 3888

const OWN_FOLDER = `${DATA_FOLDER}/zookeeper`
const CONFIGURATION = '/etc/schism/zoo.cfg'

const jars = ['zookeeper', 'zookeeper-jute', 'metrics-core', 'snappy-java', 'slf4j-api', 'slf4j-simple']

export const spec = (node: Peer, peers: readonly Peer[], options: ZookeeperOptions): NodeSpec => ({
  argv: [
    'sh',
    '-c',
    // The file `myid` tells a server its number in the configuration.
    `mkdir -p ${OWN_FOLDER} && echo ${getNodeNumber(node, peers)} > ${OWN_FOLDER}/myid && exec "$@"`,
    'start',
    'java',
    // Several servers share a machine, so each uses little memory and one thread for garbage collection.
    '-Xmx256m',
    '-XX:+UseSerialGC',
    '-Dorg.slf4j.simpleLogger.showDateTime=true',
    "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSX",
    '-cp',
    jars.map((jar) => `/usr/share/java/${jar}.jar`).join(':'),
    'org.apache.zookeeper.server.quorum.QuorumPeerMain',
    CONFIGURATION,
  ],
  files: { [CONFIGURATION]: configuration(peers, options) },
  dataFolder: DATA_FOLDER,
})

const configuration = (peers: readonly Peer[], { 'tick-time-ms': tickTimeMs }: ZookeeperOptions): string =>
  [
    `tickTime=${tickTimeMs}`,
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${OWN_FOLDER}`,
    `clientPort=${CLIENT_PORT}`,
    // Do not limit the connections per address, because all clients share one address.
    'maxClientCnxns=0',
    'admin.enableServer=false',
    ...peers.map(
      (peer) => `server.${getNodeNumber(peer, peers)}=${peer.address}:${QUORUM_PORT}:${ELECTION_PORT};${CLIENT_PORT}`,
    ),
    '',
  ].join('\n')
