/** Plays the runs of a hunt on a worker: in containers, in the deterministic machine, or as programs. */
import { randomBytes } from 'node:crypto'
import { loadCatalog } from '../catalog.ts'
import { playRunsHere } from '../hunt/run-place.ts'
import { withOwnWorkloads } from '../judge/own-workloads.ts'
import { createMachine, resolveSystem } from '../user-systems/resolve.ts'
import type { Task } from './protocol.ts'

type RunTask = Extract<Task, { kind: 'run' }>

export const openRunPlayer = async (first: RunTask, store: string, signal: AbortSignal) => {
  const { given, workload = '', run, budget } = first
  const found = await resolveSystem(given, {
    catalog: await withOwnWorkloads(await loadCatalog(), [workload]),
    folder: process.cwd(),
    variables: run.variables ?? {},
  })
  const machine = run.cluster === 'vm' ? await createMachine(found) : undefined
  const place = playRunsHere(found, { machine, threads: 1, store, budget, signal })
  // The containers of an earlier attempt may still have the names of the planned id.
  const rename = (id: string): string => id.slice(0, -4) + randomBytes(2).toString('hex')
  const play = ({ run }: RunTask) => place.play({ ...run, id: rename(run.id) })
  return { play, close: place.close }
}
