/**
 * Every way in which schism lets something pass. An excuse applies only with its evidence, and each use is counted
 * wherever a result is shown. Each entry has a broken system that fails to hide behind it (`testExcuse`).
 */

export interface Excuse {
  /** What has passed, as a clause: "a node stopped after a fault of its disk". */
  readonly says: string
  /** The evidence without which it does not pass. */
  readonly needs: string
  /** Set if the excuse is for something that went wrong in a run, and not for a gap of the test. Its logs are kept. */
  readonly isForFailure?: true
}

export const excuses = {
  // Processes and assertions
  'finished-job': {
    says: 'a service ended, and counts as a job that has done its work',
    needs: 'exit code 0, and nothing in the deployment says that the service must keep running',
  },
  'failed-scheduled-job': {
    says: 'a scheduled job failed',
    needs: 'another run of the job succeeded, or each failure came with a fault',
    isForFailure: true,
  },
  'exit-after-local-fault': {
    says: 'a node stopped after a fault of its disk, memory or files',
    needs: 'the fault hit that node in the last 30 s; no segfault; no panic unless the fault makes calls fail',
    isForFailure: true,
  },
  'exit-on-damaged-data': {
    says: 'a node stopped after its data was damaged or deleted, or after a downgrade',
    needs: 'the fault hit that node before the exit',
    isForFailure: true,
  },
  'refused-torn-files': {
    says: 'a node refused to start on files that a fault may have torn',
    needs: 'an orderly exit before its first answer; after a power failure of your own system, --accept-failed-restart',
    isForFailure: true,
  },
  'orderly-stop': {
    says: 'a node stopped after a change of its clock or its membership',
    needs: 'an orderly exit within 30 s, in which the node met no other kind of fault',
    isForFailure: true,
  },
  'declared-stop': {
    says: 'a node stopped or aborted on purpose after a clock or membership fault',
    needs: '--stops-after or the system declares that; the exit came within 30 s, and was no segfault',
    isForFailure: true,
  },
  'supervised-exit': {
    says: 'a node stopped, and its supervisor restarted it',
    needs: 'a restart policy; exit code 0, or an orderly exit within 30 s of a fault',
    isForFailure: true,
  },
  'gave-up-at-start': {
    says: 'a node started during a fault, and gave up',
    needs: 'it had answered nobody, and got no fatal signal; an uncaught exception needs a restart policy',
    isForFailure: true,
  },
  'assertion-after-disk-fault': {
    says: 'an assertion inside the system failed after a fault of its disk',
    needs: 'the fault has damaged the files of that node, or the assertion is about an I/O error there',
    isForFailure: true,
  },

  // Logs
  'alarming-log-line': {
    says: 'a log reports a panic or another alarming event',
    needs: 'the process went on, and no pattern of --fail-on-log matches the line',
    isForFailure: true,
  },
  'logged-corruption': {
    says: 'a log reports damaged data',
    needs: 'no pattern of --fail-on-log matches the line',
    isForFailure: true,
  },
  'ignored-log-line': {
    says: 'a line of a log was ignored',
    needs: 'a pattern of --ignore-log, the system or the test matches it or its stack trace; a crash still counts',
  },
  'echoed-log-line': {
    says: "a log repeats a client's value that looks like a failure",
    needs: 'a client has sent the text, and the line has no match without it',
  },
  'log-line-after-fault': {
    says: 'a node logged a failure that a fault has caused',
    needs:
      'damaged or deleted data of that node, an I/O error after a fault of its disk, or an excused stop; no sanitizer',
    isForFailure: true,
  },

  // Faults and promises
  'idle-fault': {
    says: 'a planned fault had no effect',
    needs:
      'the system has met another episode, or its nodes exchange no messages; ' +
      'a fault that was not even installed also needs a hunt or --lenient-faults',
  },
  'shown-unsynced-write': {
    says: 'a read showed a write that was never acknowledged, and a power failure took it back',
    needs: 'the engine answers init with shows_unsynced, and the history is valid without those reads',
  },
  'skipped-keepalive': {
    says: 'a connection was reset at the end of the faults, before its keepalive was due',
    needs: 'its peer has lost power, and its socket has keepalives; on virtual time, the next is over 5 min away',
  },
  'slow-timeout': {
    says: 'a node gave up a half-open connection only after the run had ended',
    needs: 'the run passes if that connection is reset, and also if the node gets the two hours of a keepalive',
    isForFailure: true,
  },
  'tolerated-anomaly': {
    says: 'transactions showed an anomaly that the test tolerates',
    needs: '--tolerate names it, and the history is valid without the reads that show it',
  },
  'expected-violation': {
    says: 'a run showed the violation that the test expects',
    needs: '--expect names it, and no run shows another anomaly',
    isForFailure: true,
  },

  // Findings
  'known-finding': {
    says: 'a violation has the cause of a finding that is marked as known',
    needs: 'the present code still shows that finding, and the symptom, the action or request, and the faults agree',
    isForFailure: true,
  },
  'not-seen': {
    says: 'a finding was not seen, and no search could prove it fixed',
    needs: 'clean variants that would have shown it 99 times in 100, and a clean hunt with its faults and conditions',
  },
  'accepted-not-seen': {
    says: 'a finding was not seen, and passes without evidence',
    needs: '"acceptNotSeen" with a reason in its file, and a check that has tested it and found no violation',
  },

  // Applications
  'late-recovery': {
    says: 'an effect came after the settling time',
    needs: 'later reads that show it, and nothing wrong after that',
    isForFailure: true,
  },
  expired: {
    says: 'the test failed after a long idle time, as if something was meant to expire',
    needs:
      'the same calls in turn and without faults fail after more idle time, and pass without any; no crash; ' +
      'for a violation, a login or an effect with a lifetime is enough to cause it',
    isForFailure: true,
  },
  suspended: {
    says: 'a node failed after schism had suspended all nodes, to let them get old',
    needs: 'a shorter suspension does the same, and a whole run without one does not',
    isForFailure: true,
  },
  'masked-field': {
    says: 'a field of a visit was compared only by its type',
    needs: 'runs without faults in which its value varies',
  },
  'ignored-field': {
    says: 'a field of a visit was not compared',
    needs: 'its name in atomic({ ignore })',
  },
  'allowed-rule': {
    says: 'a visit broke a rule that the test allows',
    needs: 'that rule in atomic({ allow })',
    isForFailure: true,
  },
  'run-out': {
    says: 'an action was refused at the end of a run',
    needs: 'mayRunOut in the action, and refusals that are no errors',
  },
  'refusing-replica': {
    says: 'some replicas did not serve an action at the end of a run',
    needs: 'another replica that serves it, and a run without faults in which not all do',
  },
  'planned-calls': {
    says: 'a kind of call never succeeded in a run of planned calls',
    needs: 'a plan with calls, no broken rule, and a system that serves at the end',
  },

  // Deployments
  'left-out-service': {
    says: 'a service of the deployment was not started',
    needs: 'no started service depends on it, and a notice before the run names it',
  },
  'left-out-setting': {
    says: 'a setting of the compose file or of a manifest was not applied',
    needs: 'a notice before the run that names it; a missing effect that may depend on it is unknown',
  },
  'left-out-file': {
    says: 'a file of the project was not sent to the container engine',
    needs: 'Git ignores it or it has more than 32 MB, and the run neither names nor imports it',
  },
  'lenient-call': {
    says: 'a system call had a milder effect on virtual time than on Linux',
    needs: 'the supervisor has recorded the call',
  },

  // Searches
  'reused-result': {
    says: 'a run of an earlier hunt counts, and was not repeated',
    needs: 'the same build, settings and known findings, and no problem in that hunt up to this run',
  },
  'cut-off-search': {
    says: 'the hunt ended with something left to try',
    needs: 'the least search: level 1 for an application or a storage engine, and the usual faults for replicas',
  },
  'missed-place': {
    says: 'a fault of level 1 missed its request or its sync',
    needs: 'nothing else wrong in its run, and at most one such case in ten',
  },
  'unsearched-age': {
    says: 'an age of the system got no faults',
    needs: 'the test does not pass at that age without faults, even if its calls and its setup come only then',
  },
  'outvoted-run': {
    says: 'a run had no verdict',
    needs: 'a verdict for most runs and for each case of the least search, and no sign that something is wrong',
  },
  'dismissed-trial': {
    says: 'one replica failed alone, and may only have lacked a peer',
    needs: 'a crash, a silence or a failure without faults; a wrong answer after a fault counts',
  },
  'unconfirmed-branch': {
    says: 'a run that continued from a snapshot had a violation, which a run from the start has not',
    needs: 'a run of a few calls, a restored snapshot, and a valid replay from the start',
  },
  'left-out-faults': {
    says: 'the hunt had only some of its faults',
    needs: '--faults or --without-faults, and the least search with the faults that remain',
  },
} as const satisfies Record<string, Excuse>

export type ExcuseName = keyof typeof excuses

export interface UsedExcuse {
  readonly name: ExcuseName
  /** How many exits, violations, fields or runs it has excused. */
  readonly count: number
  /** One of them, in words: "recovers after 91 s". */
  readonly detail?: string
  /** In the sum of several runs: the folder of one that has kept its logs. */
  readonly run?: string
}

/** Adds up the uses of each excuse, and keeps the first example, if possible one with logs. */
export const mergeExcuses = (used: readonly UsedExcuse[]): UsedExcuse[] =>
  [...Map.groupBy(used, ({ name }) => name).values()].map((uses) => ({
    ...(uses.find(({ run }) => run) ?? uses.find(({ detail }) => detail) ?? uses[0]!),
    count: uses.reduce((sum, { count }) => sum + count, 0),
  }))

export const isForFailure = ({ name }: Pick<UsedExcuse, 'name'>): boolean => 'isForFailure' in excuses[name]

/** Whether a valid run must keep its logs. */
export const hasExcusedFailure = ({ excuses: used = [] }: { readonly excuses?: readonly UsedExcuse[] }): boolean =>
  used.some(isForFailure)
