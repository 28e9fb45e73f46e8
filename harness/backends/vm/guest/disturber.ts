/**
 * Applies a run's disturbance (its seeded timing noise) inside the guest. disturb.pl does the part that needs real-time
 * priority.
 */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Disturbance } from '../../../../results/machine.ts'
import { type Clock, kernelTimeNs } from '../../../base/clock.ts'
import { findNode, type RunningCluster } from '../../cluster.ts'
import { probePort } from '../../docker/nft.ts'
import { containerName } from '../../docker/node.ts'
import { openEngine } from '../../shared/engine/engine.ts'
import { GUEST_RUN_ID, mailboxLayout } from '../protocol.ts'

export interface Disturber {
  /** Sets the link delays, and staggers the nodes: it freezes them all, then thaws each after its planned wait. */
  resumeNodes(disturbance: Disturbance): Promise<void>
  /** Starts the CPU pauses. @param clock the clock that timestamps the history */
  begin(clock: Clock, disturbance: Disturbance): void
  /** Stops this process and all nodes at once, and opens the shell. */
  stopMachine(): void
}

export const startDisturber = async (cluster: RunningCluster): Promise<Disturber> => {
  const nodes = await Promise.all(cluster.nodes.map(({ name }) => locateNode(name)))
  const program = join(import.meta.dirname, 'disturb.pl')
  const args = [mailboxLayout.requests, mailboxLayout.script, ...nodes.map(({ device }) => device)]
  const child = spawn('chrt', ['-f', '50', 'perl', program, ...args.map(String)], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })
  // tc runs with real-time priority, so it applies each command before this process continues.
  const tc = spawn('chrt', ['-f', '50', 'tc', '-batch', '-'], {
    stdio: ['pipe', 'inherit', 'inherit'],
  }).on('exit', () => {
    throw new Error('cannot delay the links of the nodes')
  })
  for (const { device } of nodes) tc.stdin.write(separateTraffic(device))
  // Lets Perl and tc start before the snapshot.
  await setTimeout(200)
  return {
    resumeNodes: async (disturbance) => {
      const planned = disturbance.nodes.map((one) => ({ ...one, ...findNode(nodes, one.name) }))
      for (const { freezer } of planned) writeFileSync(freezer, '1')
      const rules = planned.map(
        ({ device, delayUs }) => `qdisc add dev ${device} parent 1:2 netem delay ${delayUs}us\n`,
      )
      tc.stdin.write(rules.join(''))
      for (const { freezer, waitUs } of planned) {
        await setTimeout(waitUs / 1000)
        writeFileSync(freezer, '0')
      }
    },
    begin: (clock, { seed, pauseUs }) =>
      void child.stdin.write(`${kernelTimeNs() - clock.now()} ${seed} ${pauseUs}\n`),
    stopMachine: () => void child.kill('SIGUSR1'),
  }
}

/**
 * Sends traffic between nodes to class 1:2 of a link, which is delayed, and all other traffic to 1:1. If clients were
 * delayed equally, a read could never overtake the replication of a write. Delayed echoes and probes would falsify the
 * evidence of faults.
 */
const separateTraffic = (device: string): string => {
  const clients = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses)
  const undelayed = [
    ...clients.map(({ family, address }) =>
      family === 'IPv4' ? `ip u32 match ip src ${address}` : `ipv6 u32 match ip6 src ${address}`,
    ),
    'ip u32 match ip protocol 1 0xff',
    'ipv6 u32 match ip6 protocol 58 0xff',
    `ip u32 match ip dport ${probePort} 0xffff`,
    `ipv6 u32 match ip6 dport ${probePort} 0xffff`,
    'arp u32 match u32 0 0',
  ]
  return [
    `qdisc add dev ${device} root handle 1: prio bands 2 priomap${' 1'.repeat(16)}\n`,
    ...undelayed.map((rule) => `filter add dev ${device} parent 1: protocol ${rule} flowid 1:1\n`),
  ].join('')
}

/** Finds a node's cgroup freezer, and the bridge's end of its veth pair. Faults use the other end. */
const locateNode = async (name: string) => {
  const engine = openEngine()
  const container = containerName(GUEST_RUN_ID, name)
  const { Id } = await engine.getContainer(container).inspect()
  const { State } = await engine.getContainer(`${container}-net`).inspect()
  const index = readFileSync(`/proc/${State.Pid}/root/sys/class/net/eth0/iflink`, 'utf8')
  const device = readdirSync('/sys/class/net').find(
    (one) => readFileSync(`/sys/class/net/${one}/ifindex`, 'utf8') === index,
  )!
  return { name, device, freezer: `/sys/fs/cgroup/docker/${Id}/cgroup.freeze` }
}
