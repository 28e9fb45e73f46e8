/** What a backend delivers, so that a run can judge the logs of its nodes and keep their files. */

export type NodeFile =
  /** The caller reads or abandons `content` before it asks for the next file. */
  | { readonly path: string; readonly content: AsyncIterable<Buffer> | Iterable<Buffer> }
  /** A folder shows that the path exists, even if it is empty. */
  | { readonly path: string; readonly isFolder: true }
  /** A link, a device, or a file that cannot be read. */
  | { readonly path: string; readonly problem: string }

export const NO_REGULAR_FILE = 'it is no regular file'

/** The most files that a run reads below one path. */
export const MAX_NODE_FILES = 10_000

export interface LogAccess {
  /**
   * Passes all that the nodes and helpers print in this run to `write`, across restarts: as it comes, or when the
   * returned function is called, which happens once, after the last heal. `text` is any piece of a node's output, and
   * `atMs` is when it was printed, as in `uptimeMs`. A spare node gets at least an empty text, so its files are read.
   */
  watchOutput?(write: (node: string, text: string, atMs?: number) => void): () => Promise<void>
  /**
   * Yields the files at or below an absolute path of a node, also if it is down, and nothing if the path is missing.
   * The node controls its files, so no link may lead out of it. The caller stops once it has more than `maxBytes`.
   */
  readFiles?(node: string, path: string, maxBytes: number): AsyncIterable<NodeFile>
}
