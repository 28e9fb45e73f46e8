/** The rules of batch jobs, sagas, workflows and job queues. */
import { defineRules, type Rule, situationFromOptionalStat, situationFromStat } from '../core/rule.ts'

/** The rules that `checkWorkLifecycle` checks. @param noun the kind of work, such as `saga` */
const listLifecycleRules = (noun: string, source: string): readonly Rule[] => {
  const started = situationFromStat('started', `a ${noun} that had started`)
  return Object.values(
    defineRules(
      { source },
      {
        lost: {
          says: `a ${noun} that was accepted is not forgotten`,
          broken: `lost a ${noun} that it had accepted`,
          situation: started,
          isOfModel: true,
        },
        phantom: {
          says: `a ${noun} exists only if a client has started it`,
          broken: `has a ${noun} that no client had started`,
          situation: situationFromStat('refused', `a read of a ${noun} whose start had failed`),
        },
        unfinished: {
          says: `every ${noun} ends`,
          broken: `never finished a ${noun}`,
          situation: started,
          isMain: true,
        },
      },
    ),
  )
}

const MAPREDUCE = 'Dean and Ghemawat 2004'

export const batchJobRules: readonly Rule[] = [
  {
    name: 'wrong-output',
    says: 'a batch job has the output of a sequential run',
    broken: 'finished a job with the wrong output',
    source: MAPREDUCE,
    situation: situationFromStat('done', 'a read of a finished job'),
    isMain: true,
    isOfModel: true,
  },
  ...listLifecycleRules('batch job', MAPREDUCE),
]

const SAGAS = 'Garcia-Molina and Salem 1987'
const endedSagas = situationFromStat('ended', 'a saga that had ended')

export const sagaRules: readonly Rule[] = [
  ...Object.values(
    defineRules(
      { source: SAGAS },
      {
        incomplete: {
          says: 'a completed saga has done all its steps',
          broken: 'completed a saga without all its steps',
          situation: situationFromStat('completed', 'a saga that had completed'),
        },
        uncompensated: {
          says: 'a saga that does not complete undoes all its steps',
          broken: 'gave up a saga without undoing its steps',
          situation: situationFromStat('compensated', 'a saga that was compensated'),
          isMain: true,
        },
        duplicated: {
          says: 'a step of a saga is done at most once, and undone only if it was done',
          broken: 'did or undid a step of a saga twice',
          situation: endedSagas,
          isOfModel: true,
        },
        'changed-outcome': {
          says: 'the outcome of a saga does not change',
          broken: 'changed the outcome of a saga',
          situation: endedSagas,
        },
      },
    ),
  ),
  ...listLifecycleRules('saga', SAGAS),
]

const DURABLE_EXECUTION = 'Burckhardt et al. 2021, "Durable Functions"'
const sightings = situationFromStat('sightings', 'a later step or an output that used the result of a step')

export const workflowRules: readonly Rule[] = [
  ...Object.values(
    defineRules(
      { source: DURABLE_EXECUTION },
      {
        'changed-result': {
          says: 'a step keeps the one result that the engine has recorded',
          broken: 'changed the result of a step',
          situation: sightings,
          isMain: true,
          isOfModel: true,
        },
        'invented-result': {
          says: 'the result of a step is one that a run of that step returned',
          broken: 'gave a workflow a result that its step never returned',
          situation: sightings,
        },
        'ran-again': {
          says: 'a step does not run again after its result was recorded',
          broken: 'ran a step again after its result was recorded',
          situation: sightings,
          isOfModel: true,
        },
        'woke-early': {
          says: 'a workflow does not go on before its timer is due',
          broken: 'woke a workflow before its timer was due',
          situation: situationFromStat(
            'readsDuringTimer',
            'a read of a workflow that had reached a timer that was not due',
          ),
        },
        failed: {
          says: 'a workflow whose code handles all errors does not fail',
          broken: 'failed a workflow whose code lets no error escape',
          situation: situationFromStat('ended', 'a workflow that had ended'),
        },
        'changed-outcome': {
          says: 'the outcome of a workflow does not change',
          broken: 'changed the outcome of a workflow',
          situation: situationFromStat('readsAfterEnd', 'a second read of a workflow that had ended'),
        },
      },
    ),
  ),
  ...listLifecycleRules('workflow', DURABLE_EXECUTION),
]

const accepted = situationFromStat('jobs', 'a job that was accepted')

export const jobQueueRules = defineRules(
  { source: 'the documentation of job queues; see docs/guides/extending.md' },
  {
    lost: {
      says: 'every accepted job runs to success',
      broken: 'lost a job that it had accepted',
      situation: accepted,
      isMain: true,
      isOfModel: true,
    },
    unfinished: {
      says: 'no job stays pending for ever',
      broken: 'left a job pending for ever',
      situation: accepted,
      isOfModel: true,
    },
    failed: {
      says: 'a job fails for good only if it throws and has no attempts left',
      broken: 'gave up on a job that it had to complete or retry',
      situation: situationFromStat('throws', 'an attempt that threw'),
    },
    phantom: {
      says: 'a job whose add failed or was rejected does not run',
      broken: 'ran a job that it had not accepted',
      situation: situationFromStat('refusals', 'an add that failed or was rejected'),
    },
    dropped: {
      says: 'a job is rejected as a duplicate only while another one has its key',
      broken: 'rejected a job as a duplicate without a reason',
      situation: accepted,
    },
    'ran-after-completion': {
      says: 'a completed job does not run again',
      broken: 'ran a completed job again',
      situation: situationFromStat(
        'knownCompletions',
        'a job of which the library named the attempt that completed it',
      ),
    },
    'ran-after-removal': {
      says: 'a removed job does not start',
      broken: 'ran a removed job',
      situation: situationFromStat('removals', 'a job that was removed'),
    },
    'ran-after-cancellation': {
      says: 'a cancelled job gets no further attempt',
      broken: 'ran a cancelled job',
      situation: situationFromStat('cancelledRuns', 'a job that was cancelled while it ran'),
    },
    'changed-outcome': {
      says: 'the final state of a job does not change',
      broken: 'changed the final state of a job',
      situation: situationFromStat('outcomes', 'a job whose final state the library reported'),
    },
    'ran-early': {
      says: 'a delayed job does not start before it is due',
      broken: 'ran a delayed job before it was due',
      situation: situationFromStat('delayedRuns', 'a run of a delayed job that nobody had promoted'),
    },
    'concurrent-runs': {
      says: 'a job does not run twice at once while its claim is valid',
      broken: 'ran a job twice at once',
      situation: situationFromStat('protectedRuns', 'a run under a claim that cannot have expired'),
    },
    'claimed-twice': {
      says: 'the attempts of a job start in their order while its claim is valid',
      broken: 'gave a job to a second worker while the first claim was valid',
      situation: situationFromStat('protectedRuns', 'a run under a claim that cannot have expired'),
    },
    'over-limit': {
      says: 'no more jobs of a group run at once than its limit allows',
      broken: 'ran more jobs at once than the limit allows',
      situation: situationFromOptionalStat('limitedGroups', 'a group with more unfinished jobs than its limit'),
    },
    'out-of-order': {
      says: 'a job of an ordered group starts after the earlier jobs have finished',
      broken: 'ran the jobs of an ordered group out of order',
      situation: situationFromOptionalStat('orderedGroups', 'an ordered group with two unfinished jobs'),
    },
    'not-unique': {
      says: 'a unique key has one unfinished job at a time',
      broken: 'accepted two jobs with one unique key',
      situation: situationFromOptionalStat('uniqueGroups', 'an add while its unique key had an unfinished job'),
    },
  },
)
