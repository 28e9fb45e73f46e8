/**
 * The backends by name, with the traits that a reader of a stored run needs. What a backend does is in
 * `harness/backends/`. Code asks for a trait and never compares a name, so that a new backend needs no edits elsewhere.
 */

export const backendNames = ['docker', 'sim', 'virtual-time', 'programs', 'hosts'] as const
export type BackendName = (typeof backendNames)[number]

export interface BackendTraits {
  /** Describes the backend in messages, where it follows the words "can run". */
  readonly label: string
  /** Says where the nodes ran, in a report's line "3 nodes …". Absent if readers would assume it. */
  readonly place?: string
  /** What it is for: servers from their source or image, Maelstrom programs, or hosts that already run. */
  readonly kinds: readonly ('source' | 'program' | 'hosts')[]
  /** Whether the same specification always gives the same history. Such runs do not disturb each other. */
  readonly isDeterministic: boolean
  /** Whether the nodes are real processes. These write files, take seconds to elect, and depend on the host. */
  readonly runsProcesses: boolean
  /** Where delays have a known bound: how soon a system must make progress after a fault, unless it says; ms. */
  readonly progressMs?: number
  /** Whether a replay can stop at an instant, branch from it, and trace system calls. */
  readonly isInspectable?: true
  /** Whether a history repeats exactly only on the same kind of machine, and real time may give another verdict. */
  readonly dependsOnMachine?: true
  /** Whether the clocks of real processes start at a date that the run chooses. */
  readonly hasStartDate?: true
  /** Whether a run can record each request and each sync, so that a search can put faults there. */
  readonly recordsEvents?: true
  /** Whether schism carries the traffic between real processes, and so can infer their leader. */
  readonly carriesTraffic?: true
  /** Where it runs servers from their container images; absent if it cannot. */
  readonly runsImages?: 'in-containers' | 'on-host'
  /** Whether a fault takes a moment to act, so that a short one may pass unnoticed. */
  readonly hasSlowFaults?: true
}

export const backendTraits: Readonly<Record<BackendName, BackendTraits>> = {
  docker: {
    label: 'containers',
    kinds: ['source'],
    isDeterministic: false,
    runsProcesses: true,
    runsImages: 'in-containers',
    hasSlowFaults: true,
  },
  sim: { label: 'simulations', kinds: ['source'], isDeterministic: true, runsProcesses: false, progressMs: 4000 },
  'virtual-time': {
    label: 'processes on virtual time',
    place: 'on virtual time',
    kinds: ['source', 'program'],
    isDeterministic: true,
    runsProcesses: true,
    isInspectable: true,
    dependsOnMachine: true,
    hasStartDate: true,
    recordsEvents: true,
    carriesTraffic: true,
    runsImages: 'on-host',
  },
  programs: {
    label: 'programs',
    kinds: ['program'],
    isDeterministic: false,
    runsProcesses: true,
    carriesTraffic: true,
  },
  hosts: {
    label: 'tests of hosts',
    kinds: ['hosts'],
    isDeterministic: false,
    runsProcesses: true,
    hasSlowFaults: true,
  },
}

/** Whether a run tests a user's own machines. All runs share them, and must take turns. */
export const testsHosts = ({ backend }: { readonly backend: BackendName }): boolean =>
  backendTraits[backend].kinds.every((kind) => kind === 'hosts')

/** Whether a run tests a Maelstrom program, on whichever backend. */
export const testsProgram = (run: {
  readonly backend?: BackendName | undefined
  readonly userSystem?: string | object | undefined
}): boolean =>
  // A run.json that was written by hand may name only the backend.
  (run.backend && backendTraits[run.backend].kinds.every((kind) => kind === 'program')) ||
  (typeof run.userSystem === 'object' && 'program' in run.userSystem)
