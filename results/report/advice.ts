/**
 * Suggests next steps for a run without a verdict. A known mistake (`causes.ts`) goes before the advice for a reason's
 * code.
 */
import { findOperationMistake } from '../../checkers/core/mistakes.ts'
import { testsHosts } from '../contracts/backends.ts'
import { hasReason, isLimitOfBackend, listErrorReasons, type ReasonCode } from '../contracts/outcome.ts'
import { formatRunArgument } from '../replay-command.ts'
import { adviceForMistakes, adviseOnMistake } from './causes.ts'
import { isUnchecked, type ReportInput } from './findings.ts'
import { printableLine } from './text.ts'

/** Returns the advice for the known mistakes that explain why a run has no verdict. */
const adviseOnMistakes = ({ run, verdict, lastingErrors }: ReportInput): readonly string[] => {
  // The set-up and the clients of a built-in system are schism's own.
  if (run?.userSystem === undefined || !['unknown', 'error'].includes(verdict.outcome)) return []
  const lasting = lastingErrors.flatMap((error) => findOperationMistake({ error }) ?? [])
  const ofReasons = verdict.reasons.flatMap((reason) => adviseOnMistake(reason) ?? [])
  return [...new Set([...ofReasons, ...lasting.map((mistake) => adviceForMistakes[mistake])])]
}

/** Whether the run has failed, or has no verdict, because of a mistake in the user's test. */
export const hasUserTestError = (findings: ReportInput): boolean =>
  hasReason(findings.verdict, 'broken-client') || adviseOnMistakes(findings).length > 0

/** Names a run in a command. Its folder does so in any store, and its ID only in the default one. */
export const nameRun = ({ run, verdict }: ReportInput, folder: string | undefined): string =>
  printableLine(formatRunArgument(run === undefined ? verdict.input : (folder ?? run.id)), 10_000)

/** Returns the advice as sentences, most promising step first. */
export const suggestNextSteps = (findings: ReportInput, folder?: string): readonly string[] => {
  const { run, verdict } = findings
  if (verdict.outcome === 'violation' || verdict.reasons.some(isLimitOfBackend)) return []
  const mistakes = adviseOnMistakes(findings)
  if (mistakes.length > 0) return mistakes
  // After an error or an interrupt, hide the checkers' reasons: a run that ended early always has too few operations.
  const reasons = verdict.outcome === 'error' ? listErrorReasons(verdict) : verdict.reasons
  const shown = verdict.outcome === 'interrupted' ? reasons.slice(0, 1) : reasons
  // This repeats `isSshSystem`, whose module would make every check load the schemas.
  const usesSsh = typeof run?.userSystem === 'object' && 'system' in run.userSystem
  const onHosts = usesSsh ? adviceForSsh : adviceForHosts
  const overrides = run === undefined ? adviceForFiles : testsHosts(run) ? onHosts : {}
  const table = { ...advice, ...overrides, ...(isUnchecked(findings) && { interrupted: run && CHECK_SO_FAR }) }
  const name = nameRun(findings, folder)
  const texts = shown.flatMap(({ code }) => {
    const lacksOperations = [TOO_FEW_OPERATIONS, advice['rule-not-tested']].includes(table[code])
    return lacksOperations && findings.lastingErrors.length > 0 ? NEVER_SUCCEEDS : (table[code] ?? [])
  })
  return [...new Set(texts)].map((text) => text.replace('RUN', () => name))
}

/** The advice for a reason of some run of a search. */
export const adviseOnReason = (code: ReasonCode): string | undefined => advice[code]

type AdviceTable = Readonly<Record<ReasonCode, string | undefined>>

const RUN_AGAIN =
  'The harness or the machine failed, which says nothing about the system: run the test again. "npx schism doctor" ' +
  'checks the machine; "npx schism clean" removes what an earlier run left behind.'

const CHECK_SO_FAR = 'No checker has seen the history. To check it as far as it goes: npx schism check RUN'

const TOO_FEW_OPERATIONS =
  'Too few operations succeeded. Try a longer run (--time-limit). If calls fail, the errors below say why; then ' +
  'try a lower rate (--rate) or fewer faults.'

const NEVER_SUCCEEDS =
  'An operation has never succeeded, and the errors below say why. Correct that first. If only the faults are to blame, use fewer.'

const NO_EFFECT =
  'The fault never took effect, so the run says nothing about it. If its trigger never fired, compare the trigger with the logs, ' +
  'or run longer. Otherwise "npx schism doctor" lists the faults that this machine supports.'

/** The advice for each reason code. `RUN` is replaced by the run. Codes whose message is enough have no advice. */
const advice: AdviceTable = {
  vacuous: TOO_FEW_OPERATIONS,
  'rule-not-tested':
    'Run longer (--time-limit), or with more clients (--concurrency) or more operations (--rate). If calls fail, the ' +
    'errors below say why.',
  'too-few-operations': TOO_FEW_OPERATIONS,
  'no-final-reads':
    'The final reads did not start or did not complete. See the errors below, and allow operations more ' +
    'time (--operation-timeout).',
  'fault-without-effect': NO_EFFECT,
  'fault-unnoticed':
    'Aim at links and disks that the system uses: name them in a plan (--plan), or run longer (--time-limit). ' +
    'With --compose, schism finds the links in depends_on.',
  'duplicate-writes':
    'Write every value only once (in a test: --option values=unique), so that each read identifies its write.',
  'incomplete-run': 'Run the test again, and let it end.',
  'not-recovered':
    'Look at the errors below and at the logs of the nodes. If the system is only slow to recover, give it more ' +
    'time to recover (--recovery-timeout) and for each operation (--operation-timeout).',
  'faults-beyond-tolerance': 'Use fewer faults, or more nodes (--nodes).',
  'starved-host': 'Run the test again on a machine that is less busy, or with a lower rate (--rate).',
  'differs-from-linux':
    'Run the same command with the backend that the reason names. If the failure stays, it is real.',
  'inherited-data': 'Let the program keep its data in the folder $SCHISM_DATA, which is empty at the start of a run.',
  'killed-from-outside': 'Find out which process has killed the node, and run the test again.',
  'repeated-job': "List the service in the test's jobs, so that it ends before the first fault.",
  'unexpected-answer':
    'If the application may answer so, let the query or its check handle that. Otherwise this is a bug.',
  'unexpected-error': 'Look at the logs of the application: it should work while there is no fault.',
  'stopped-working':
    'On virtual time (--backend virtual-time), schism finds out whether a fault has caused this. ' +
    'If an action may be refused for good, as when a stock sells out, give it mayRunOut: true.',
  'references-disagree': 'leave out what varies: return less from that step or read, or name it in atomic({ ignore })',
  'undeclared-stop': 'replay the run without its clock and membership faults; if the node still stops, it has crashed',
  'background-work': "if your application may end so, say atomic({ allow: ['background-work'] })",
  'no-reference': 'the same calls must also work with another seed and a day later; repeat the run with schism replay',
  'check-cannot-fail': 'Let a check end with "return true" if it is right as it is. Let a model return a result.',
  'shared-state': 'Read what the actions have done from the second argument of the check: (answer, { calls }) => …',
  'lost-contact': 'Check the connection to the engine with "npx schism doctor", and run the test again.',
  undecided: undefined,
  'out-of-time':
    'Give the checkers more time, or use fewer operations per key in the next run. The history is kept: ' +
    'npx schism check RUN --check-timeout 10m',
  'out-of-memory': 'Give the checkers more memory: npx schism check RUN --memory 8GB',
  'ambiguous-model': 'Choose the model with --model.',
  'masked-values': 'Only a running test has the true values. Execute it again: npx schism replay RUN',
  'history-shortened': 'The stored verdict has not been changed. To print it: npx schism show RUN',
  'not-run': undefined,
  'not-reproduced': undefined,
  // The reason names the backend to use.
  unsupported: undefined,
  abandoned: undefined,
  'too-few-verdicts': undefined,
  'unconfirmed-violation': undefined,
  'search-incomplete': undefined,
  infrastructure: RUN_AGAIN,
  'build-failed':
    'Correct the step that failed, or give the build the network access that it needs. docker build prints the whole log.',
  'pull-failed':
    "Check the image's name and tag, and that this machine can reach the registry. For a private image, run docker login " +
    'first. schism does not pull an image that is already present, so docker load works without a network.',
  'broken-client': 'Correct the test file or the client, as the first line says.',
  'not-ready':
    'The first lines say which node did not serve, and what it has printed. The folder of the run has all logs.',
  'fault-failed': NO_EFFECT,
  'fault-not-healed': RUN_AGAIN,
  'disk-full': 'Make room on the disk, or keep the runs elsewhere (--store).',
  'run-timeout': RUN_AGAIN,
  'run-lost': RUN_AGAIN,
  usage: undefined,
  'malformed-input':
    'The input is not a history that schism can read. docs/reference/history-format.md lists the formats.',
  bug: 'This is a bug in schism. Please report it, with the command and this output.',
  interrupted: 'The run was stopped early. The verdict covers what was recorded until then.',
}

/** Overrides for runs on the user's own hosts, where schism has no containers and no node logs. */
const adviceForHosts: Partial<AdviceTable> = {
  infrastructure: undefined,
  'not-ready': 'Check the addresses in --hosts, and that the servers are running.',
  'fault-failed': 'Check the commands of the fault by hand.',
  'fault-not-healed': 'The fault may still be in effect on your hosts: check them, and heal it yourself.',
}

/** Overrides for a system that runs on the user's hosts over ssh. */
const adviceForSsh: Partial<AdviceTable> = {
  infrastructure:
    '"npx schism doctor --hosts …" checks the hosts; "npx schism clean --hosts …" undoes what a run left there.',
}

const RECORD_MORE = 'Record a longer history, in which writes and reads complete with the type ok.'

/** Overrides for a history from another tool. schism did not run that test, so the options of a run cannot help. */
const adviceForFiles: Partial<AdviceTable> = {
  vacuous: RECORD_MORE,
  'too-few-operations': RECORD_MORE,
  'no-final-reads': 'End the history with a successful read on every node, after all other operations have ended.',
}
