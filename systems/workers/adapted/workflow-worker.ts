/** Makes a worker program of the adapter of a user's workflow engine. */
import type { StepResults, WorkflowCall } from '../../../harness/index.ts'
import type { WorkerContext, WorkerProgram } from '../shared/program.ts'
import {
  createWorkflowBody,
  type DurableOperations,
  serveWorkflows,
  type WorkflowEngine,
  type WorkflowInput,
} from '../shared/workflows.ts'

export interface WorkflowContext extends WorkerContext {
  /** The body of the only workflow. Register it with the engine, and give it the engine's durable operations. */
  runStages(input: WorkflowInput, operations: DurableOperations): Promise<StepResults>
}

/** The default export of a workflow engine's adapter. It runs in each worker, and starts the engine. */
export type WorkflowAdapter = (context: WorkflowContext) => Promise<WorkflowEngine>

export const wrap =
  (adapter: WorkflowAdapter): WorkerProgram<WorkflowCall> =>
  async (context) =>
    serveWorkflows(context, await adapter({ ...context, runStages: createWorkflowBody(context) }))
