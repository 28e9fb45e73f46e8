/** The command-line flags of an etcd member. Both the etcd system and replicated PostgreSQL (for Patroni) use them. */
import type { Peer } from '../../harness/index.ts'

export const CLIENT_PORT = 2379
export const PEER_PORT = 2380

export const buildMemberFlags = (node: Peer, peers: readonly Peer[], folder: string): readonly string[] => [
  `--name=${node.name}`,
  `--data-dir=${folder}`,
  `--listen-client-urls=http://0.0.0.0:${CLIENT_PORT}`,
  `--advertise-client-urls=http://${node.address}:${CLIENT_PORT}`,
  `--listen-peer-urls=http://0.0.0.0:${PEER_PORT}`,
  `--initial-advertise-peer-urls=${peerUrl(node)}`,
  `--initial-cluster=${formatInitialCluster(peers)}`,
  '--initial-cluster-state=new',
  '--enable-v2=false',
]

export const peerUrl = ({ address }: Pick<Peer, 'address'>): string => `http://${address}:${PEER_PORT}`

/** The value of the flag `--initial-cluster`. */
export const formatInitialCluster = (peers: readonly Pick<Peer, 'name' | 'address'>[]): string =>
  peers.map((peer) => `${peer.name}=${peerUrl(peer)}`).join(',')
