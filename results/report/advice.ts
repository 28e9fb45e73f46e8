/** What a reader can do about a run without a verdict. A reason that is not listed here gets no advice. */
import { type Ending, endingOf, type Findings, hasProgramFailed } from './findings.ts'
import { line } from './text.ts'

/** Sentences, the most promising step first. */
export const adviceFor = (findings: Findings): readonly string[] => {
  const { run, verdict } = findings
  const ending = endingOf(findings)
  const folder = line(run?.id ?? verdict.input, 200)
  const reasons = [verdict.reason ?? '', ...verdict.problems].join('\n')
  if (hasProgramFailed(findings))
    return [
      "Fix the program. The folder logs/ of the run has each node's standard error, and all messages.",
    ]
  if (run?.environment.namespace !== undefined && verdict.outcome === 'environment')
    return reasons.includes('did not heal')
      ? ['The fault may still be in effect on your hosts: check them, and heal it yourself.']
      : []
  return remedies
    .filter(({ endings, reason }) => endings.includes(ending) && reason.test(reasons))
    .map(({ advice }) => advice.replace('RUN', () => folder))
}

interface Remedy {
  readonly endings: readonly Ending[]
  /** Matches the reason of the verdict or a problem. */
  readonly reason: RegExp
  /** `RUN` stands for the run's folder. */
  readonly advice: string
}

const remedies: readonly Remedy[] = [
  {
    endings: ['unknown', 'interrupted'],
    reason: /out of time/,
    advice:
      'Give the checkers more time; the history is kept: schism check RUN --budget 10m. In the next run, ' +
      'fewer operations per key make checking faster.',
  },
  {
    endings: ['unknown', 'interrupted'],
    reason: /out of memory/,
    advice: 'Give the checkers more memory: schism check RUN --memory 8GB.',
  },
  {
    endings: ['unknown', 'vacuous', 'interrupted'],
    reason: /never read|no read began|not read in the end|nothing was ever read/,
    advice:
      'The final reads did not start or did not complete. See the errors below, and allow operations more ' +
      'time (--operation-timeout).',
  },
  {
    endings: ['unknown'],
    reason: /written twice/,
    advice:
      'Write every value only once (--option values=unique), so that each read identifies its write.',
  },
  {
    endings: ['vacuous'],
    reason: /the fault .* (had no effect|did not take hold|was not injected)/,
    advice:
      'The fault never took effect, so the run says nothing about it. The table of faults below shows the ' +
      'evidence; schism doctor lists the faults that this machine supports.',
  },
  {
    endings: ['vacuous'],
    reason: /ok operation|succeeded/,
    advice:
      'Too few operations succeeded; the errors below say why. Try a longer run (--time-limit), a lower rate ' +
      '(--rate) or fewer faults.',
  },
  {
    endings: ['failure'],
    reason: /does not build/,
    advice:
      'Correct the step that failed, or give the build the network access that it needs. docker build prints the whole log.',
  },
  {
    endings: ['failure'],
    reason: /^(?![\s\S]*does not build)/,
    advice:
      'The harness or the machine failed, which says nothing about the system: run the test again. schism doctor ' +
      'checks the machine; schism clean removes what an earlier run left behind.',
  },
  {
    endings: ['failure'],
    reason: /not ready|exited|(?<!the machine |had not )ended|has died/,
    advice: 'A node did not serve. Its last lines are above; its whole log is further down.',
  },
  {
    endings: ['interrupted'],
    reason: /^/,
    advice: 'The run was stopped early. The verdict covers what was recorded until then.',
  },
  {
    endings: ['malformed'],
    reason: /^/,
    advice: 'The input is not a history that schism can read. docs/histories.md lists the formats.',
  },
]
