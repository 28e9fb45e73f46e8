/** Where a process got a fatal signal. If that was in the C library, this is the nearest known caller outside it. */
export interface CrashSite {
  readonly signal: string
  /** Absent if the file has no symbol for the code. */
  readonly function?: string
  /** The name of the executable or library. */
  readonly file: string
  /** The address in that file, as `addr2line` takes it. */
  readonly offset: number
}
