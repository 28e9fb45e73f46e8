/** Converts the progress of a command and its runs into events for `onEvent`. */
import type { HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { FaultRecord, Observation } from '../../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../../results/defined.ts'
import type { CommandContext } from '../../commands/execution.ts'
import type { RunEvent } from './events.ts'

export const createEventListeners = (
  emit: (event: RunEvent) => void,
): Pick<CommandContext, 'printLine' | 'warn' | 'onMinimize' | 'observer'> => ({
  printLine: (message) => emit({ type: 'progress', message }),
  warn: (message) => emit({ type: 'warning', message }),
  onMinimize: ({ run, anomaly }) => emit({ type: 'minimizing', seed: run.seed, anomaly: anomaly.type }),
  observer: {
    onStart: ({ spec: { seed, workload } }) => emit({ type: 'run-start', seed, workload }),
    onEvent: ({ spec: { seed } }, event) => {
      const found = event.f === 'observe' ? fromObservation(seed, event.value as Observation) : fromFault(seed, event)
      if (found !== undefined) emit(found)
    },
    onEnd: ({ spec: { seed } }, { verdict: { outcome } }) => emit({ type: 'run-end', seed, outcome }),
  },
})

const fromObservation = (seed: number, seen: Observation): RunEvent | undefined => {
  if (seen.kind === 'phase') return { type: 'phase', seed, phase: seen.phase }
  if (seen.kind === 'primaries') return { type: 'leaders', seed, nodes: seen.primaries }
  if (seen.kind === 'exit') return { type: 'progress', message: `${seen.node} ended by itself` }
  return seen.kind === 'warning' ? { type: 'progress', message: seen.message } : undefined
}

const fromFault = (seed: number, { f, value, error }: HistoryEvent): RunEvent | undefined => {
  const record = value as FaultRecord
  if (record.phase !== 'injected' && record.phase !== 'healed') return undefined
  const step = { seed, fault: f, evidence: record.evidence.summary, ...omitUndefined({ error }) }
  return record.phase === 'injected'
    ? { type: 'fault-injected', ...step, nodes: record.targets }
    : { type: 'fault-healed', ...step }
}
