/** Why runs cannot continue from a snapshot. `supervisor/snapshot/obstacles.h` has the supervisor's side. */

export interface SnapshotObstacle {
  readonly cause: string
  readonly remedy: string
  /** The process tree and the name of the executable that are to blame, where these are known. */
  readonly tree?: number
  readonly program?: string
}

/** The supervisor has ended, or has taken another course, after a snapshot or a restore. */
export const toSnapshotFailure = (cause: string): SnapshotObstacle => ({
  cause,
  remedy: "if the nodes' files have not changed meanwhile, please report this as a bug in schism",
})

export const UNREPEATABLE_START: SnapshotObstacle = {
  cause: 'two runs with the same seed have taken different courses',
  remedy: 'do not change the files that the nodes read during a hunt',
}

/** @param node the name of the node that has the obstacle's process tree */
export const describeObstacle = ({ cause, remedy, program }: SnapshotObstacle, node: string | undefined): string => {
  const culprit = [program, node].filter(Boolean).join(' on ')
  return `${culprit && `${culprit}: `}${cause}; ${remedy}`
}
