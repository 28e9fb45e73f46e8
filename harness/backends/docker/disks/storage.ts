/**
 * Decides where the nodes store their data. Without disk faults it is a plain volume. If a fault needs `files`, the
 * agent mounts the same volumes. If a fault needs `volume`, each node gets its own file system: an ext4 image in the
 * agent's container, on a loop device that both the agent and the engine mount, so the agent's faults affect the node.
 *
 * Removing the containers cleans up everything, even after the controller was killed: the mounts and the image go with
 * their containers, and the loop device with its last mount.
 */
import type { Ability } from '../../../plugin/capabilities/abilities.ts'
import { type Labels, labelKeys } from '../../shared/engine/labels.ts'
import type { Agent, AgentStorage } from '../agent.ts'
import { locateDataMount, locateJail, makeJail } from './jail.ts'

/**
 * `plain`: ordinary volumes. `visible`: volumes that the agent mounts too. `own`: a separate file system for each node.
 */
export type Storage = 'plain' | 'visible' | 'own'

export const chooseStorage = (needs: Readonly<Record<string, readonly Ability[]>>): Storage => {
  const wanted = Object.values(needs).flat()
  if (wanted.includes('volume')) return 'own'
  return wanted.includes('files') || wanted.includes('disk-rate') ? 'visible' : 'plain'
}

/**
 * The capabilities to change any user's files while keeping their owners, and to drop all other capabilities in a jail.
 */
const fileCapabilities = ['DAC_OVERRIDE', 'FOWNER', 'CHOWN', 'FSETID', 'SETPCAP']

/** Loop devices, and /dev/loop-control. */
const loopDevices = ['b 7:* rwm', 'c 10:237 rwm']

/** Returns the container settings that the agent needs to reach the nodes' data. @param volumes node → its volume */
export const describeAgentStorage = (
  storage: Storage,
  volumes: ReadonlyMap<string, string>,
  labels: Labels,
): AgentStorage => {
  if (storage === 'plain') return { CapAdd: [] }
  if (storage === 'own') return { CapAdd: [...fileCapabilities, 'MKNOD'], DeviceCgroupRules: [...loopDevices] }
  const mounts = [...volumes].map(([node, volume]) => ({
    Type: 'volume' as const,
    Source: volume,
    Target: locateDataMount(locateJail(node)),
    VolumeOptions: {
      // Only the node's own mount may copy the image's content into the volume.
      NoCopy: true,
      Labels: { ...labels, [labelKeys.member]: node },
      DriverConfig: { Name: 'local', Options: {} },
    },
  }))
  return { CapAdd: fileCapabilities, Mounts: mounts }
}

/** The command that thaws all nodes' file systems, in the agent's container. It ignores those that are not frozen. */
export const thawArgv = [
  'sh',
  '-c',
  'for folder in /disks/*/data; do fsfreeze -u "$folder" 2>/dev/null; done; true',
] as const

/** Options of the engine's `local` volume driver. */
export type VolumeOptions = Readonly<Record<'type' | 'device' | 'o', string>>

/**
 * ext4 commits after five minutes instead of five seconds, so a power failure loses more. `nodev` is set because a node
 * can create device files.
 */
export const mountOptions = 'nodev,commit=300,noinit_itable'

/** The image is a sparse file, so only written data takes space. */
const imageSize = '2G'

/** Creates a node's jail and its own file system, if faults need them. @returns the options of its volume */
export const prepareVolume = async (
  agent: Promise<Agent>,
  storage: Storage,
  node: string,
): Promise<VolumeOptions | undefined> => {
  if (storage === 'plain') return undefined
  await makeJail(await agent, locateJail(node))
  if (storage === 'visible') return undefined
  const device = await createFileSystem(await agent, locateJail(node), imageSize)
  return { type: 'ext4', device, o: mountOptions }
}

/** Syncs the nodes' own file systems: a later power failure loses only what is written after this. */
export const syncVolumes = async (
  agent: Agent,
  nodes: readonly { readonly name: string; readonly device: string | undefined }[],
): Promise<void> => {
  const own = nodes.filter(({ device }) => device !== undefined)
  await Promise.all(own.map(({ name }) => agent.run(['sync', '-f', locateDataMount(locateJail(name))])))
}

/** Makes an ext4 file system in `<jail>.img`, and mounts it as the jail's data. @returns its loop device */
export const createFileSystem = async (agent: Agent, jail: string, size: string): Promise<string> => {
  const args = [jail, size, mountOptions]
  const task = `make a file system in ${jail}`
  return (await agent.runProgram(task, 'docker/disks/make-volume.sh', args)).trim()
}
