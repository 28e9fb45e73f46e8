/** Jobs as BullMQ stores them. Only a job's data is signed, so its name and state may be forged. */
import type { Queue } from 'bullmq'
import { z } from 'zod'
import { describeRun } from '../executor.ts'
import type { Job } from '../job.ts'
import { BadEntry, parseEntry } from './entries.ts'
import { jobKey, jobSchema } from './protocol.ts'
import type { SignedConnection } from './redis.ts'
import type { Signer } from './signer.ts'

export const describeJob = ({ spec }: Job): string => `${spec.system}, seed ${spec.seed}: ${describeRun(spec)}`

/** The data of a job in BullMQ. */
const signedJob = z.object({ job: z.looseObject({}), signature: z.string() })

export const signJob = (signer: Signer, queue: string, id: string, job: Job) => ({
  job,
  signature: signer.sign(jobKey(queue, id), JSON.stringify(job)),
})

export const readJob = (signer: Signer, queue: string, id: string, data: unknown): Job | BadEntry => {
  try {
    const { job, signature } = signedJob.parse(data)
    const text = JSON.stringify(job)
    if (signer.verify(jobKey(queue, id), text, Buffer.from(signature))) return parseEntry<Job>('job', jobSchema, text)
  } catch {
    // The data has no signature, or is nested too deeply to be written as text.
  }
  return new BadEntry('job', 'signature')
}

/** Fetches and verifies one of the coordinator's own jobs. @returns undefined if Redis does not have it */
export const findStoredJob = async ({ signer }: SignedConnection, queue: Queue<unknown>, id: string) => {
  try {
    const stored = await queue.getJob(id)
    const job = stored && readJob(signer, queue.name, id, stored.data)
    return job instanceof BadEntry ? job : stored
  } catch (error) {
    // BullMQ could not parse the job, or its key has the wrong Redis type. Any other error is a connection error.
    const isDamaged = error instanceof SyntaxError || error instanceof TypeError
    if (isDamaged || String(error).includes('WRONGTYPE')) return new BadEntry('job', 'signature')
    throw error
  }
}

export const REDIS_FULL_MESSAGE = 'Redis has no room for the result of the run: raise its maxmemory'

/** Explains why BullMQ failed a job. The stored reason is unsigned, so it only selects one of our own messages. */
export const explainFailure = (reason = ''): string => {
  if (reason.includes('stalled')) return 'every worker that took the run died'
  return reason === REDIS_FULL_MESSAGE ? REDIS_FULL_MESSAGE : 'the queue has marked the run as failed'
}
