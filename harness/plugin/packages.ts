/** Packages from npm that schism installs on first use: drivers for its clients, and libraries under test. */

export interface NpmPackages {
  /** Name → exact version. */
  readonly versions: Readonly<Record<string, string>>
  /**
   * A day such as `2026-12-28`. Their dependencies get the versions that were current when it began. Default: the
   * newest ones.
   */
  readonly asOf?: string
}

export interface InstallOptions {
  /** Gets one line if something must be installed. */
  readonly progress?: PrintProgress
  readonly signal?: AbortSignal
}

/** A client library. `defineDriver` makes one. */
export interface Driver<T = unknown> {
  readonly packages: NpmPackages
  /** Returns the module, and installs it first if it is missing. @throws EnvironmentError if npm fails */
  load(options?: InstallOptions): Promise<T>
}

/**
 * Shows a line to the user. A search hides the lines of its runs, except those about a `build`, which can take minutes.
 */
export type PrintProgress = (line: string, topic?: 'build') => void
