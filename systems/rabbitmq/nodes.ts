/**
 * How RabbitMQ nodes start. Each node's configuration lists all nodes, so they form a cluster by themselves. A
 * restarted node finds the cluster in its data.
 */

import type { NodeSpec, Peer } from '../../harness/index.ts'
import { DATA_FOLDER } from '../shared/nodes.ts'
import { CONTROL_MODULE } from './control.ts'
import type { RabbitOptions } from './options.ts'

export const CLIENT_PORT = 5672

/** Holds the type of the queue that is to be created. */
export const QUEUE_TYPE_FILE = '/etc/schism/queue-type'

const HOME = `${DATA_FOLDER}/rabbitmq`
const CONFIGURATION = '/etc/schism/rabbitmq.conf'
const MODULE_FILE = '/etc/schism/schism.erl'

/**
 * Puts RabbitMQ's real scripts first. The wrappers that Debian and conda-forge install would change the user and
 * environment.
 */
const PATH =
  '/usr/lib/rabbitmq/bin:/opt/conda/lib/rabbitmq/sbin:/opt/conda/lib/erlang/bin:/usr/sbin:/usr/bin:/sbin:/bin'

const erlangName = ({ name }: Peer): string => `rabbit@${name}`

export const spec = (node: Peer, peers: readonly Peer[], options: RabbitOptions): NodeSpec => ({
  argv: ['sh', '-c', startScript(node)],
  env: {
    HOME,
    PATH,
    RABBITMQ_CONFIG_FILE: CONFIGURATION,
    RABBITMQ_LOGS: '-',
    RABBITMQ_MNESIA_BASE: `${HOME}/mnesia`,
    RABBITMQ_NODENAME: erlangName(node),
    // This variable makes the start script exec the server instead of running it as a child of the shell.
    RUNNING_UNDER_SYSTEMD: 'true',
    // Turn off busy waiting in the Erlang schedulers, because all nodes share the CPUs (rabbitmq.com, Runtime Tuning).
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: `+sbwt none +sbwtdcpu none +sbwtdio none -kernel net_ticktime ${options['net-ticktime']}`,
  },
  files: {
    [CONFIGURATION]: configuration(peers, options),
    [MODULE_FILE]: CONTROL_MODULE,
    [QUEUE_TYPE_FILE]: options.queue,
  },
  dataFolder: DATA_FOLDER,
  // A node exits at startup if it cannot reach any peer, and relies on systemd to restart it.
  isSupervised: true,
  settings: { init: true, hosts: peers.map(({ name, address }) => `${name}:${address}`) },
})

/** Starts the server, and loads the control module (control.ts) as soon as Erlang is up. */
const startScript = (node: Peer): string => {
  const call = `erl_call -n ${erlangName(node)} -c schism`
  return `umask 077
mkdir -p ${HOME}
# Erlang refuses a secret that others can read.
echo schism > ${HOME}/.erlang.cookie
until ${call} -m < ${MODULE_FILE} && ${call} -a 'schism start'; do sleep 1; done > /dev/null 2>&1 &
exec rabbitmq-server`
}

const configuration = (peers: readonly Peer[], options: RabbitOptions): string =>
  [
    // By default the user "guest" may connect from the node itself only.
    'loopback_users = none',
    'log.console = true',
    `cluster_partition_handling = ${options['partition-handling']}`,
    'cluster_formation.peer_discovery_backend = classic_config',
    ...peers.map((peer, index) => `cluster_formation.classic_config.nodes.${index + 1} = ${erlangName(peer)}`),
    '',
  ].join('\n')
