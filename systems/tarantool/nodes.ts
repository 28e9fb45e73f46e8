/**
 * How Tarantool's instances start. Version 2.6.0 has no elections: the first instance is always the primary, and the
 * others are read-only.
 */

import type { NodeSpec, Peer } from '../../harness/index.ts'
import { DATA_FOLDER } from '../shared/nodes.ts'
import type { TarantoolOptions } from './options.ts'

export const PORT = 3301

const SCRIPT = '/etc/schism/init.lua'
const RECOVERY_SCRIPT = '/etc/schism/recover.lua'

export const spec = (
  node: Peer,
  peers: readonly Peer[],
  { 'synchro-timeout-ms': synchroTimeoutMs }: TarantoolOptions,
): NodeSpec => {
  const majority = Math.floor(peers.length / 2) + 1
  const isPrimary = node.name === peers[0]!.name
  return {
    argv: isPrimary
      ? ['sh', '-c', `ulimit -c 0; tarantool ${RECOVERY_SCRIPT}; exec tarantool ${SCRIPT}`]
      : ['tarantool', SCRIPT],
    files: {
      [RECOVERY_SCRIPT]: RECOVER,
      [SCRIPT]: `
local has_data = #require('fio').glob('${DATA_FOLDER}/*.snap') > 0
local settings = {
  work_dir = '${DATA_FOLDER}',
  -- By default it never syncs its log, and promises nothing after a power failure.
  wal_mode = 'fsync',
  listen = ${PORT},
  replication = {${peers.map(({ address }) => `'${address}:${PORT}'`).join(', ')}},
  -- The first start needs all instances, to agree on a new cluster.
  replication_connect_quorum = has_data and ${majority} or ${peers.length},
  replication_timeout = 0.5,
  replication_synchro_quorum = ${majority},
  replication_synchro_timeout = ${synchroTimeoutMs / 1000},
  read_only = ${!isPrimary},
}
box.cfg(settings)
${isPrimary ? PRIMARY : ''}
${FUNCTIONS}`,
    },
    dataFolder: DATA_FOLDER,
  }
}

/**
 * Version 2.6.0 crashes right after it commits transactions that were waiting for replicas when the primary died (a
 * null fiber in `txn_limbo_ack`). So a throwaway process commits them before the real one starts. Their clients got no
 * response, so either outcome is correct.
 */
const RECOVER = `
if #require('fio').glob('${DATA_FOLDER}/*.snap') > 0 then
  box.cfg{work_dir = '${DATA_FOLDER}', wal_mode = 'fsync', replication_synchro_quorum = 1}
  box.space.confirmed:replace{1}
end
os.exit()`

const PRIMARY = `
box.once('schism', function()
  box.schema.user.grant('guest', 'super')
  for _, name in ipairs{'registers', 'elements', 'confirmed'} do
    box.schema.space.create(name, {is_sync = true}):create_index('primary', {
      parts = {{1, name == 'registers' and 'string' or 'unsigned'}},
    })
  end
end)`

/**
 * `transact` performs operations such as `{'w', 'x', 1}` in one transaction, and returns the result of each. With
 * `confirmed`, it adds a dummy write, so that even a read-only transaction waits until all earlier writes are
 * committed.
 */
const FUNCTIONS = `
local function get(key)
  local tuple = box.space.registers:get(key)
  return tuple and tuple[2]
end

local operations = {
  r = get,
  w = function(key, value)
    box.space.registers:replace{key, value}
    return value
  end,
  cas = function(key, from, to)
    local saw = get(key)
    if saw == from then box.space.registers:replace{key, to} end
    return saw
  end,
  append = function(key, element)
    local list = get(key) or {}
    table.insert(list, element)
    box.space.registers:replace{key, list}
    return element
  end,
  add = function(element)
    box.space.elements:replace{element}
    return element
  end,
  elements = function()
    -- Without this, an empty list becomes an empty map.
    local all = setmetatable({}, {__serialize = 'seq'})
    for _, tuple in box.space.elements:pairs() do table.insert(all, tuple[1]) end
    return all
  end,
}

function transact(confirmed, calls)
  box.begin()
  local seen = {}
  for at, call in ipairs(calls) do
    local value = operations[call[1]](unpack(call, 2))
    seen[at] = value == nil and box.NULL or value
  end
  if confirmed then box.space.confirmed:replace{1} end
  box.commit()
  return seen
end
`
