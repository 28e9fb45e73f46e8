/** Adds to a container's specification the parts of a pod that a compose file cannot express. */
import { omitUndefined } from '../../../results/defined.ts'
import type { ContainerSettings, NodeSpec } from '../../plugin/container.ts'
import type { Peer } from '../../plugin/members.ts'
import type { Probe } from './probes.ts'

/** Stands for a pod's address until the run has its network. */
export const POD_ADDRESS = '{schism:pod-address}'

/** One container of a pod. */
export interface PodContainer {
  readonly pod: string
  /** The name by which users refer to it: the workload's, or its own if it is not the main container. */
  readonly group: string
  readonly isRestarted: boolean
  readonly dataFolder: string | undefined
  readonly probe: Probe | undefined
  readonly settings: ContainerSettings
}

export const completeSpec = (spec: NodeSpec, container: PodContainer, peers: readonly Peer[]): NodeSpec => {
  const { pod, isRestarted, dataFolder, settings } = container
  const isJob = settings.isOneShot || settings.schedule !== undefined
  const policy = isJob ? 'on-failure' : 'always'
  const complete: NodeSpec = {
    ...spec,
    ...omitUndefined({ dataFolder }),
    ...(isRestarted && { isSupervised: true }),
    settings: {
      ...spec.settings,
      ...settings,
      restart: isRestarted ? policy : 'no',
      ...(isJob && { mayFinish: true }),
    },
  }
  const { address } = peers.find(({ name }) => name === pod)!
  return JSON.parse(JSON.stringify(complete).replaceAll(POD_ADDRESS, address))
}

/** Lists the probes of all pods, except those that already run as the health check of a service. */
export const listProbes = (
  containers: ReadonlyMap<string, PodContainer>,
  checked: readonly { readonly name: string }[],
): Readonly<Record<string, Probe>> =>
  Object.fromEntries(
    [...containers].flatMap(([name, { pod, probe }]) =>
      probe === undefined || (probe.kind === 'exec' && checked.some((one) => one.name === name))
        ? []
        : [[name, pod === name ? probe : { ...probe, pod }]],
    ),
  )
