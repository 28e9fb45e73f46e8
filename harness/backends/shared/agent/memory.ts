/**
 * Agent requests that read and patch the vDSO of other processes (`clocks/vdso.pl`). Offsets are relative to the vDSO's
 * base address, which differs between processes and changes on exec.
 */

/** Some bytes of a vDSO. */
export interface VdsoRange {
  readonly from: number
  readonly length: number
}

/** Bytes to write at an offset. If `old` is given, the current bytes must match it. */
export interface VdsoWrite {
  readonly offset: number
  readonly old?: Buffer
  readonly text: Buffer
}

export interface MappedProcess {
  readonly pid: number
  /** The base address of the process's vDSO; 0 if it has no 64-bit vDSO. */
  readonly base: number
}

export interface ScannedProcess extends MappedProcess {
  /** The process's container, exactly as the request named it. */
  readonly container: string
  /** The command name, which the kernel truncates to 15 characters. */
  readonly name: string
  /** The content of the requested ranges, concatenated. */
  readonly bytes: Buffer
}

/** pid → `ok`, `gone`, `busy` (retry), `changed` (the bytes did not match `old`), or an error message. */
export type WriteOutcomes = ReadonlyMap<number, string>

export interface UnshiftableProcess extends Pick<ScannedProcess, 'pid' | 'name'> {
  readonly why: 'emulated' | 'old-go'
}

export interface VdsoAccess {
  /** The agent's own vDSO, which is unpatched. */
  vdso(): Promise<Buffer>
  /**
   * Reads these vDSO ranges in all processes of the containers, and returns the processes whose bytes are unexpected.
   * @param containers container → the expected bytes, or undefined to return all its processes
   */
  scan(
    ranges: readonly VdsoRange[],
    containers: ReadonlyMap<string, Buffer | undefined>,
  ): Promise<readonly ScannedProcess[]>
  /** Finds a process in the container whose clock may be unaffected by a patched vDSO. */
  findUnshiftable(container: string): Promise<UnshiftableProcess | undefined>
  /** Writes to the vDSOs of processes without stopping them. */
  poke(changes: readonly VdsoWrite[], processes: readonly MappedProcess[]): Promise<WriteOutcomes>
  /** Writes while all threads of a process are stopped, and only if none is executing code in one of the `windows`. */
  patch(
    changes: readonly VdsoWrite[],
    windows: readonly VdsoRange[],
    processes: readonly MappedProcess[],
  ): Promise<WriteOutcomes>
}

/** Implements `VdsoAccess` on top of the agent. @param request sends one line to the agent and returns its output */
export const createVdsoAccess = (request: (text: string) => Promise<string>): VdsoAccess => ({
  vdso: async () => Buffer.from(await request('vdso'), 'hex'),
  scan: async (ranges, containers) => {
    const places = ranges.map(({ from, length }) => `${from}:${length}`).join()
    const known = [...containers].map(([id, bytes]) => `${id}:${bytes?.toString('hex') ?? '-'}`)
    if (known.length === 0) return []
    return linesOf(await request(['scan', places, ...known].join(' '))).map((line) => {
      const [container = '', pid, base, bytes = '', ...name] = line.split(' ')
      return {
        container,
        pid: Number(pid),
        base: Number(base),
        name: name.join(' '),
        bytes: Buffer.from(bytes === '-' ? '' : bytes, 'hex'),
      }
    })
  },
  findUnshiftable: async (container) => {
    const answer = await request(`unshiftable ${container}`)
    const [, pid, why, name = ''] = /^(\d+) (\S+) (.*)/.exec(answer) ?? []
    if (pid === undefined) return undefined
    return { pid: Number(pid), name, why: why as UnshiftableProcess['why'] }
  },
  poke: async (changes, processes) => {
    const texts = changes.map(({ offset, text }) => `${offset}:${text.toString('hex')}`)
    return outcomes(await request(['poke', texts.join(), ...processes.map(formatProcess)].join(' ')))
  },
  patch: async (changes, windows, processes) =>
    outcomes(await request(['patch', ...formatPatch(changes, windows), ...processes.map(formatProcess)].join(' '))),
})

/** The first two arguments of the request `patch`. */
export const formatPatch = (changes: readonly VdsoWrite[], windows: readonly VdsoRange[]): readonly string[] => [
  windows.map(({ from, length }) => `${from}-${from + length - 1}`).join() || '-',
  changes.map(({ offset, old, text }) => `${offset}:${old?.toString('hex') ?? '-'}:${text.toString('hex')}`).join(),
]

const formatProcess = ({ pid, base }: MappedProcess): string => `${pid}:${base}`

const linesOf = (printed: string): readonly string[] => printed.split('\n').filter((line) => line !== '')

const outcomes = (printed: string): WriteOutcomes =>
  new Map(
    linesOf(printed).map((line) => {
      const [pid = '', ...said] = line.split(' ')
      return [Number(pid), said.join(' ')]
    }),
  )
