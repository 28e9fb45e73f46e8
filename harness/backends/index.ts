/** All backends, and what follows from their traits. */
import { availableParallelism } from 'node:os'
import type { BackendName } from '../../results/contracts/backends.ts'
import type { Backend, ProbeRequest } from './backend.ts'
import { dockerBackend } from './docker/backend.ts'
import { hostsBackend } from './hosts/backend.ts'
import { programsBackend } from './programs/backend.ts'
import { simBackend } from './sim/backend.ts'
import { virtualTimeBackend } from './virtual-time/backend.ts'

/** In order of preference. */
export const backends: Readonly<Record<BackendName, Backend>> = {
  docker: dockerBackend,
  'virtual-time': virtualTimeBackend,
  programs: programsBackend,
  hosts: hostsBackend,
  sim: simBackend,
}

/** Says why this host cannot use a backend at all; undefined if it can. */
export const findObstacle = async (backend: Backend, request: ProbeRequest): Promise<string | undefined> =>
  (await backend.probe(request)).find(({ state }) => state === 'missing')?.says

/** The default number of concurrent runs. A real-time run gets the host to itself. */
export const defaultConcurrency = (backend: BackendName): number =>
  backends[backend].isDeterministic ? availableParallelism() : 1

/** The usual duration of a run, or the time after which it counts as stuck; ms. */
export const estimateMs = (
  { backend, timeLimitS }: { readonly backend: BackendName; readonly timeLimitS: number },
  kind: 'cost' | 'deadline' = 'cost',
): number => {
  const { overheadMs, speed } = backends[backend][kind]
  return overheadMs + (timeLimitS * 1000) / speed
}

/** Whether a run of a hunt takes at most a second, so that a search can afford thousands and nobody waits for one. */
export const isQuick = (backend: BackendName): boolean =>
  estimateMs({ backend, timeLimitS: backends[backend].hunt.timeLimitS }) <= 1000
