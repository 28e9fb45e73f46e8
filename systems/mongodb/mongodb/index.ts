/**
 * A MongoDB replica set: a primary and secondaries that elect a new one. What it promises depends on the concerns of
 * its clients.
 */
import { defineSystem } from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { createClients } from '../clients.ts'
import { openCommands } from '../commands.ts'
import { builtInAccess, queryServer } from '../connection.ts'
import { driver } from '../driver.ts'
import {
  createCollections,
  findReplicaSetPrimaries,
  formReplicaSet,
  readWallTime,
  SET_UP_MS,
  writeProbe,
} from '../health.ts'
import { releases, specifyServer, systemOptions } from '../nodes.ts'
import { claims, commandsClaim } from '../options.ts'
import { membership } from './membership.ts'
import { upgrades } from './upgrades.ts'

const REPLICA_SET = 'rs'

export default defineSystem({
  summary: 'MongoDB replica set, with read and write concerns, causal sessions and transactions',
  ...releases,
  upgrades,
  sizes: { default: 3, allowed: [1, 3, 5] },
  options: systemOptions,
  members: servers('m'),
  spec: (node, _, options) => specifyServer(node, options, [`--replSet=${REPLICA_SET}`]),
  hasAllInDataFolder: true,
  async ready({ nodes }, signal) {
    const primary = await formReplicaSet(REPLICA_SET, nodes, signal)
    await queryServer(primary, { limitMs: SET_UP_MS, signal }, async (connection) => {
      await createCollections(connection)
      await writeProbe(connection, nodes.length)
    })
  },
  readyMs: 120_000,
  primaries: ({ nodes }, signal) => findReplicaSetPrimaries(nodes, signal),
  wallTime: (node, _, signal) => readWallTime(node, signal),
  membership,
  drivers: [driver],
  clients: { ...createClients(() => builtInAccess), commands: openCommands },
  claims: (options) => ({ ...claims(options), commands: commandsClaim }),
})
