/**
 * Everything that a run creates is labelled with its run, host and controller, so that `schism clean` can tell the
 * leftovers of a killed run from the resources of a live one (leftovers.ts).
 */
import { hostname } from 'node:os'
import { identifyOwnController } from '../../../base/controller.ts'

export const labelKeys = {
  run: 'schism.run',
  host: 'schism.host',
  /** The controller's PID and start time. `scope` says where these are valid (controller.ts). */
  controller: 'schism.controller',
  scope: 'schism.scope',
  /** The value of SCHISM_JOB, by which a job on a shared engine finds its own containers. */
  job: 'schism.job',
  /** Marks the agent of a run. */
  agent: 'schism.agent',
  /** Marks a container that ends by itself when its controller's connection closes. */
  attached: 'schism.attached',
  /** The member that a container or volume belongs to. */
  member: 'schism.member',
  /**
   * Marks nodes that have their own file systems, and their agent. The value names the image that clean-up uses to thaw
   * them.
   */
  disks: 'schism.disks',
  /** An empty volume that marks its run as kept for inspection, because the labels of a container cannot change. */
  kept: 'schism.kept',
  /** Marks an image that schism built. The value is its name. */
  image: 'schism.image',
  /** On an image: the id of its base image. */
  base: 'schism.base',
  /** On an image whose name stays the same: a digest of all that it was built from. */
  inputs: 'schism.inputs',
  /** On an image: the folder that it was built from. The `host` label says on which machine. */
  folder: 'schism.folder',
} as const

export type Labels = Readonly<Record<string, string>>

/** The labels of everything that this process creates for a run. */
export const createRunLabels = (runId: string): Labels => {
  const [pid, start, scope] = identifyOwnController().split(':')
  return {
    [labelKeys.run]: runId,
    [labelKeys.host]: hostname(),
    [labelKeys.controller]: `${pid}:${start}`,
    [labelKeys.scope]: scope!,
    [labelKeys.job]: process.env.SCHISM_JOB ?? '',
    // Containers inherit their image's labels. Clear these, or a tested image could get itself run as a privileged
    // helper, or kept.
    [labelKeys.agent]: '',
    [labelKeys.disks]: '',
    [labelKeys.attached]: '',
  }
}

/** The controller that created a resource, in the format of `identifyOwnController`. */
export const readControllerLabel = (labels: Labels): string =>
  `${labels[labelKeys.controller]}:${labels[labelKeys.scope] ?? ''}`
