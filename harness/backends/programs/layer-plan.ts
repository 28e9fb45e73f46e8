/** What overlays and copies of a project have in common. */
import type { ChangedFile } from '../shared/maelstrom/changes.ts'

export interface Layers {
  /** Creates a node's layer unless it exists, and returns how to start the program on it. */
  prepare(node: string): { readonly argv: readonly string[]; readonly cwd: string }
  listChanges(node: string): readonly ChangedFile[]
}

export interface LayerPlan {
  readonly argv: readonly string[]
  readonly cwd: string
  /** The user's folders. */
  readonly folders: readonly string[]
  /** The temporary folder for the layers. */
  readonly store: string
}
