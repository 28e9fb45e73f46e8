/**
 * Everything that a run creates carries the labels of its run, its host and its controller, so that `schism clean` can
 * tell what a killed run left from what another run uses (leftovers.ts).
 */
import { hostname } from 'node:os'
import { ownController } from './controller.ts'

export const labelOf = {
  run: 'schism.run',
  host: 'schism.host',
  /** The process id and the start time of the controller, and the scope in which they mean something. */
  controller: 'schism.controller',
  scope: 'schism.scope',
  /** The value of SCHISM_JOB, by which a job on a shared engine finds its own containers. */
  job: 'schism.job',
  /** The agent of a run. */
  agent: 'schism.agent',
  /** The member that a container or volume belongs to. */
  member: 'schism.member',
  /** Nodes with file systems of their own, and their agent. The value is an image that has the tools to thaw them. */
  disks: 'schism.disks',
  /** An empty volume that marks its run as kept for inspection, because the labels of a container cannot change. */
  kept: 'schism.kept',
  /** An image that schism built, by its name. */
  image: 'schism.image',
  /** The id of the base image that it was built on. */
  base: 'schism.base',
  /** The folder that it was built from, on the machine in `host`. */
  folder: 'schism.folder',
} as const

export type Labels = Readonly<Record<string, string>>

/** The labels of everything that this process creates for a run. */
export const labelsOfRun = (runId: string): Labels => {
  // In two labels: an earlier version of schism would not recognize a live process in one with the scope.
  const [pid, start, scope] = ownController().split(':')
  return {
    [labelOf.run]: runId,
    [labelOf.host]: hostname(),
    [labelOf.controller]: `${pid}:${start}`,
    [labelOf.scope]: scope!,
    [labelOf.job]: process.env.SCHISM_JOB ?? '',
    // A container inherits the labels of its image. With these, a tested image could get itself run as a helper.
    [labelOf.agent]: '',
    [labelOf.disks]: '',
  }
}

/** The controller of a labelled thing, as `ownController` names it. */
export const controllerOf = (labels: Labels): string =>
  `${labels[labelOf.controller]}:${labels[labelOf.scope] ?? ''}`
