/** How Consul's servers start. A restarted server finds its data and ignores `bootstrap_expect`. */

import type { NodeSpec, Peer } from '../../harness/index.ts'
import { DATA_FOLDER } from '../shared/nodes.ts'
import type { ConsulOptions } from './options.ts'

const CONFIGURATION = '/etc/schism/consul.json'

export const spec = (
  node: Peer,
  peers: readonly Peer[],
  { 'raft-multiplier': raftMultiplier }: ConsulOptions,
): NodeSpec => ({
  argv: ['consul', 'agent', `-config-file=${CONFIGURATION}`],
  files: {
    [CONFIGURATION]: JSON.stringify({
      server: true,
      node_name: node.name,
      data_dir: `${DATA_FOLDER}/consul`,
      bind_addr: node.address,
      client_addr: '0.0.0.0',
      bootstrap_expect: peers.length,
      retry_join: peers.filter(({ name }) => name !== node.name).map(({ address }) => address),
      retry_interval: '1s',
      performance: { raft_multiplier: raftMultiplier },
      // Allow leases of a few seconds, which the lock workloads use. Consul's default minimum is 10 s.
      session_ttl_min: '1s',
      disable_update_check: true,
    }),
  },
  dataFolder: DATA_FOLDER,
})
