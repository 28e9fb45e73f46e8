/**
 * How etcd members start. The heartbeat interval and the election timeout are etcd's defaults; they are explicit so
 * that they appear in the results. A restarted member finds its data and ignores the `--initial-cluster` flags.
 */

import type { NodeSpec, Peer } from '../../harness/index.ts'
import { buildMemberFlags, PEER_PORT, peerUrl } from '../shared/etcd-member.ts'
import { DATA_FOLDER } from '../shared/nodes.ts'
import type { EtcdOptions } from './options.ts'

/**
 * Holds the `--initial-cluster` value of a member that was added to a running cluster. Founding members have no such
 * file.
 */
export const JOINING_CLUSTER_FILE = '/etc/schism/initial-cluster'

const OWN_FOLDER = `${DATA_FOLDER}/etcd`

export const spec = (node: Peer, peers: readonly Peer[], options: EtcdOptions): NodeSpec => ({
  argv: [
    'bash',
    '-c',
    `${joinIfAdded}; ${awaitFirst(node, peers)}`,
    'await-first',
    'etcd',
    ...buildMemberFlags(node, peers, OWN_FOLDER),
    '--heartbeat-interval=100',
    '--election-timeout=1000',
    `--snapshot-count=${options['snapshot-count']}`,
    ...extraFlags(options),
  ],
  dataFolder: DATA_FOLDER,
})

/**
 * Returns the flags for options that differ from etcd's defaults. They are otherwise omitted, because etcd 3.3 rejects
 * them.
 */
const extraFlags = ({ 'compaction-batch': compactionBatch, 'commit-ms': commitMs }: EtcdOptions): readonly string[] => [
  ...(compactionBatch === 1000 ? [] : [`--experimental-compaction-batch-limit=${compactionBatch}`]),
  ...(commitMs === 100 ? [] : [`--backend-batch-interval=${commitMs}ms`]),
]

/**
 * Shell code that makes an added member join the existing cluster. Its flags override earlier flags of the same name.
 */
const joinIfAdded =
  `if [ -f ${JOINING_CLUSTER_FILE} ]; then exec "$@" --initial-cluster-state=existing ` +
  `"--initial-cluster=$(cat ${JOINING_CLUSTER_FILE})"; fi`

/**
 * Speeds up the first start. A member without data asks its peers, in address order, whether they already know it, and
 * waits up to a second for each. Peers that are starting at the same time do not answer, so five members would take
 * four seconds. Instead, all members wait up to three seconds for the first one, which then answers them at once.
 */
const awaitFirst = (node: Peer, peers: readonly Peer[]): string => {
  const first = peers.toSorted((a, b) => (peerUrl(a) < peerUrl(b) ? -1 : 1))[0]!
  if (first.name === node.name) return 'exec "$@"'
  const connected = `until exec 3<>/dev/tcp/${first.address}/${PEER_PORT}; do sleep 0.03; done`
  const answered = 'printf "GET /members HTTP/1.0\\r\\n\\r\\n" >&3; read -r <&3'
  const wait = `timeout 3 bash -c '${connected}; ${answered}' 2>/dev/null`
  return `[ -d ${OWN_FOLDER}/member ] || ${wait}; exec "$@"`
}
