/** The output and the log files of nodes. */

/** How a run judges the logs of its nodes. Each pattern is applied to one line at a time, in linear time. */
export interface LogSettings {
  /** A line that matches is a violation, as a report of a sanitizer or a failed assertion always is. */
  readonly failOn?: readonly RegExp[]
  /** A line that matches passes, and is counted. So does a report whose stack trace has such a line. */
  readonly ignore?: readonly RegExp[]
  /** Absolute paths of log files or their folders in the nodes. They are judged like the output, and kept. */
  readonly files?: readonly string[]
  /** Absolute paths of files or folders, such as the data folder, that a failed run copies into its `files/`. */
  readonly keep?: readonly string[]
}

/** One line of a node's output. */
export interface PrintedLine {
  readonly node: string
  readonly text: string
}

export interface Logs {
  /**
   * Calls `listen` with every line that any node prints from now on, also after a restart. Resolves once it listens,
   * with a function that stops it. Lines may arrive some ms late, but never twice.
   */
  follow(listen: (line: PrintedLine) => void): Promise<() => void>
}
