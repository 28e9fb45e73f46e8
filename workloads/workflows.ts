/**
 * Durable workflows. Two clients share a workflow ID. Both start it, which must give one workflow, and then ask for its
 * state. Each workflow is a random sequence of steps, timers and child workflows.
 */
import {
  countProgress,
  createWorkflowStepsChecker,
  type StageKind,
  stageKinds,
  type WorkflowStatus,
} from '../checkers/data-types/workflow-steps.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type WorkflowCall } from '../harness/index.ts'
import { generateCallsPerKey, gracePeriodOption, readUntilStuck } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const STARTS = 2
const READS = 4

export default defineWorkload({
  summary: 'durable workflows: does each one complete, and does each step keep its result?',
  client: 'workflow',
  safe: ['read'],
  promises: promiseLevelsByWorkload.once,
  options: {
    stages: {
      type: 'integer',
      summary: 'most stages of a workflow',
      min: 1,
      max: 100,
      default: 4,
      drawn: [2, 4, 8],
    },
    children: {
      type: 'choice',
      summary: 'whether workflows start child workflows',
      choices: ['on', 'off'],
      default: 'on',
    },
    // Engines wait for leases of 30 s, and back off for about as long after an outage.
    // After a long outage of its database, DBOS waits up to 90 s before it tries again.
    settle: { ...gracePeriodOption, default: 100_000 },
  },
  plan({ random, options }) {
    const graceMs = options.settle
    const kinds = stageKinds.filter((kind) => options.children === 'on' || (kind !== 'child' && kind !== 'queued'))
    const drawStages = (key: number): readonly StageKind[] => {
      const own = random.fork(`stages ${key}`)
      return Array.from({ length: own.int(1, options.stages) }, () => own.pick(kinds))
    }
    return {
      generator: generateCallsPerKey<WorkflowCall>(random, { threads: STARTS, calls: STARTS + READS }, (_, nth, key) =>
        nth > STARTS ? { f: 'read', value: null } : { f: 'start', value: { stages: drawStages(key) } },
      ),
      final: readUntilStuck<WorkflowCall>(graceMs, ({ state }: WorkflowStatus) => state !== 'running', countProgress),
      checkers: {
        'workflow-steps': createWorkflowStepsChecker(graceMs),
        stats: createStatsChecker({ needs: ['start', 'read'] }),
      },
    }
  },
})
