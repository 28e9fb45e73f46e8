/**
 * Decides where the nodes' data lies. Without disk faults it is a plain volume. If a fault needs `files`, the agent
 * mounts the same volumes. If one needs `volume`, each node gets a file system of its own: an ext4 in a file of the
 * agent's container, on a loop device that both the agent and the engine mount, so that what the agent does to it
 * happens to the node.
 *
 * Nothing of it survives a killed controller: the loop device disappears with its last mount, the mounts and the file
 * with their containers.
 */
import type { Ability } from '../../../plugin/capabilities/abilities.ts'
import type { Agent, AgentStorage } from '../agent.ts'
import { type Labels, labelOf } from '../labels.ts'
import { jailOf, makeJail, mountPointOf } from './jail.ts'

/** `plain` volumes, ones that are `visible` to the agent, or file systems of their `own`. */
export type Storage = 'plain' | 'visible' | 'own'

export const storageFor = (needs: Readonly<Record<string, readonly Ability[]>>): Storage => {
  const wanted = Object.values(needs).flat()
  if (wanted.includes('volume')) return 'own'
  return wanted.includes('files') || wanted.includes('disk-rate') ? 'visible' : 'plain'
}

/** To change files of the users that nodes run as and keep their owners, and to give up all other rights in a jail. */
const anyFile = ['DAC_OVERRIDE', 'FOWNER', 'CHOWN', 'FSETID', 'SETPCAP']

/** Loop devices, and /dev/loop-control. */
const loopDevices = ['b 7:* rwm', 'c 10:237 rwm']

/** @param volumes node → its volume */
export const agentStorage = (
  storage: Storage,
  volumes: ReadonlyMap<string, string>,
  labels: Labels,
): AgentStorage => {
  if (storage === 'plain') return { CapAdd: [] }
  if (storage === 'own')
    return { CapAdd: [...anyFile, 'MKNOD'], DeviceCgroupRules: [...loopDevices] }
  const mounts = [...volumes].map(([node, volume]) => ({
    Type: 'volume' as const,
    Source: volume,
    Target: mountPointOf(jailOf(node)),
    VolumeOptions: {
      // Only the node's own mount may copy the image's content into the volume.
      NoCopy: true,
      Labels: { ...labels, [labelOf.member]: node },
      DriverConfig: { Name: 'local', Options: {} },
    },
  }))
  return { CapAdd: anyFile, Mounts: mounts }
}

/** Thaws all file systems, in the agent's container. It fails for those that are not frozen. */
export const thawArgv = [
  'sh',
  '-c',
  'for folder in /disks/*/data; do fsfreeze -u "$folder" 2>/dev/null; done; true',
] as const

/** Options of the engine's `local` volume driver. */
export type VolumeOptions = Readonly<Record<'type' | 'device' | 'o', string>>

/** ext4 writes data out after five minutes instead of five seconds, so that more can be lost. A node can make devices. */
export const mountOptions = 'nodev,commit=300,noinit_itable'

/** Of a sparse file: only what is written takes space. */
const imageSize = '2G'

/** Creates a node's jail and its own file system, if faults need them. @returns the options of its volume */
export const prepareVolume = async (
  agent: Promise<Agent>,
  storage: Storage,
  node: string,
): Promise<VolumeOptions | undefined> => {
  if (storage === 'plain') return undefined
  await makeJail(await agent, jailOf(node))
  if (storage === 'visible') return undefined
  const device = await mountNew(await agent, jailOf(node), imageSize)
  return { type: 'ext4', device, o: mountOptions }
}

/** Syncs the nodes' own file systems: a later power failure loses only what is written after this. */
export const syncVolumes = async (
  agent: Agent,
  nodes: readonly { readonly name: string; readonly device: string | undefined }[],
): Promise<void> => {
  const own = nodes.filter(({ device }) => device !== undefined)
  await Promise.all(own.map(({ name }) => agent.run(['sync', '-f', mountPointOf(jailOf(name))])))
}

/** Makes an ext4 file system in `<jail>.img`, and mounts it as the jail's data. @returns its loop device */
export const mountNew = async (agent: Agent, jail: string, size: string): Promise<string> => {
  const args = [jail, size, mountOptions]
  const task = `make a file system in ${jail}`
  return (await agent.runProgram(task, 'disks/make-volume.sh', args)).trim()
}
