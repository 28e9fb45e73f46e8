/** Brings a stored file of an earlier version into today's shape. No other code knows the earlier shapes. */

import { z } from 'zod'
import { type Cause, compareAmounts, toFieldPath } from '../../checkers/core/cause.ts'
import { isRecord } from '../../checkers/core/js-values.ts'
import { findOperationMistake, findSetupMistake, type Mistake } from '../../checkers/core/mistakes.ts'
import { omitUndefined } from '../defined.ts'
import { type Format, storedVersions } from './versions.ts'

type Fields = Readonly<Record<string, unknown>>

/** Runs of the virtual machine move to `docker`, which runs the same containers. */
const FORMER_BACKENDS = new Map<unknown, string>([
  ['lockstep', 'virtual-time'],
  ['vm', 'docker'],
])

/** The backend was called `cluster`. If somebody has added `backend` to an old file, it wins. */
const nameBackend = ({ cluster, machine, ...rest }: Fields): Fields => {
  const backend = rest.backend ?? (machine === undefined ? cluster : 'vm')
  return backend === undefined ? rest : { ...rest, backend: FORMER_BACKENDS.get(backend) ?? backend }
}

/** The specification in a run or a finding of version 1. One from before assertions must replay without them. */
const upgradeSpec = (spec: Fields): Fields => nameBackend({ assertions: 'off', ...spec })

const CRASH =
  /^\S+ ended with (?:(SIG\w+)|exit code (\d+)|an exception)(?: after SIG\w+)?(?: in (.+?) \([^()]+\))?.*? at \d/
const LOGGED = /; its log says: (.*?)(?: \(and \d+ later exits?\))?(?:; it had started after the fault .*)?$/
const ASSERTION = /^"(.*?)" failed on \S+ (?:at|by) \d/
const LOST_WRITE = /^(?:key \S+: )?process \d+ .*?, although process \d+ (wrote|did compare-and-set) /
const DIFFERENCE = /\. Compared with [a-z ]+, (\S+)(?: has (\d+) items? instead of (\d+))?/

/** Version 1 has the cause of a finding only in its sentence. Nodes are left out, because it lacks their services. */
const readCause = (type: unknown, summary: string): Cause => {
  if (type === 'assertion') return omitUndefined({ message: ASSERTION.exec(summary)?.[1] })
  if (type === 'crash') {
    const [, signal, code, place] = CRASH.exec(summary) ?? []
    const exitCode = code === undefined ? undefined : Number(code)
    return omitUndefined({ signal, exitCode, place, message: LOGGED.exec(summary)?.[1] })
  }
  const [, verb] = LOST_WRITE.exec(summary) ?? []
  if (verb !== undefined) return { actions: [verb === 'wrote' ? 'write' : 'cas'] }
  const [, path, found, expected] = DIFFERENCE.exec(summary) ?? []
  if (path === undefined || / has the field | is .*, but | are both /.test(summary)) return {}
  const amount = found === expected ? undefined : compareAmounts(Number(found), Number(expected))
  return { fields: [{ path: toFieldPath(path), ...omitUndefined({ amount }) }] }
}

const upgradeFinding = ({ exactOn: _, ...finding }: Fields): Fields => {
  const { violates } = finding
  if (!isRecord(violates) || typeof violates.summary !== 'string') return upgradeSpec(finding)
  return upgradeSpec({ ...finding, violates: { cause: readCause(violates.anomaly, violates.summary), ...violates } })
}

const upgradeCi = ({ cases, ...record }: Fields): Fields => ({
  ...record,
  cases: Array.isArray(cases) ? cases.map((one) => (isRecord(one) ? nameBackend(one) : one)) : cases,
})

/** Version 1 has the mistake of a reason only in its sentence. */
const MISTAKES: Partial<Record<Mistake, RegExp>> = {
  'no-data-folder': /has no data folder/,
  'listens-on-localhost': /listens only on (127\.|::1)/,
  'wrong-port': /listens on ports? \d.*, not on \d/,
  'client-program': /the client program .* (ended with|printed|answered)/s,
  'program-protocol': /^\S+ (printed .*: expected |did not answer init |(did not answer|answered) .*: expected \w+_ok)/,
  'program-ended': /^\S+ ended with exit code \d+;.* on standard error/,
  'service-ended': /is not ready: .*\(exit code \d+.*\) ended/,
  'null-answers': /returned only null or undefined/,
  'other-keys': /but the calls have keys such as/,
  'check-threw': /its check threw for/,
}

const upgradeReason = (reason: unknown): unknown => {
  if (!isRecord(reason) || typeof reason.message !== 'string') return reason
  const { code, message } = reason
  const quotesError = code === 'broken-client' || code === 'too-few-operations'
  const errors = quotesError ? message.split(/succeeded: |last one: (?:refused with ")?/) : []
  const mistake =
    findSetupMistake(/setting up \S+ failed: (.*)/.exec(message)?.[1] ?? '') ??
    Object.entries(MISTAKES).find(([, sentence]) => sentence.test(message))?.[0] ??
    errors.map((error) => findOperationMistake({ error })).find(Boolean)
  return { ...reason, ...omitUndefined({ mistake }) }
}

/** Version 1 counted the situations of rules in the first 20,000 operations, each of which has two events. */
const COUNTED_EVENTS = 40_000

/**
 * Version 1 does not say which counts are cut. In a short history, it may have missed steps of long transactions and
 * overlaps of many clients.
 */
const upgradeVerdict = ({ reasons, ...rest }: Fields): Fields => {
  const verdict: Fields = { ...rest, reasons: Array.isArray(reasons) ? reasons.map(upgradeReason) : reasons }
  const { rules, events } = verdict
  if (!Array.isArray(rules)) return verdict
  const isLong = typeof events === 'number' && events > COUNTED_EVENTS
  const mayBeCut = (rule: unknown): boolean =>
    isRecord(rule) && typeof rule.tested === 'number' && (isLong || rule.tested > 0)
  return { ...verdict, rules: rules.map((rule) => (mayBeCut(rule) ? { ...rule, isLowerBound: true } : rule)) }
}

/** Up to version 2, the length of an episode counted from its request. The run must keep its times. */
const keepEpisodeTimes = (spec: Fields): Fields => {
  const { schedule } = spec
  const hasEpisodes = isRecord(schedule) && Array.isArray(schedule.episodes) && schedule.episodes.length > 0
  return hasEpisodes ? { ...spec, schedule: { ...schedule, lengthsFrom: 'request' } } : spec
}

const onlyAddsFields = (fields: Fields): Fields => fields

/** For each format, the step from version 1 to version 2, then that from 2 to 3, and so on. */
const steps: Partial<Record<Format, readonly ((fields: Fields) => Fields)[]>> = {
  run: [upgradeSpec, keepEpisodeTimes],
  verdict: [upgradeVerdict, onlyAddsFields],
  finding: [upgradeFinding, keepEpisodeTimes],
  ci: [upgradeCi, onlyAddsFields],
  huntPage: [onlyAddsFields, onlyAddsFields],
}

/** Returns a schema that also reads the earlier versions of a format, and refuses the later ones. */
export const withMigration = <T extends z.ZodType>(format: Format, schema: T) =>
  z.preprocess((value, context) => {
    if (!isRecord(value) || typeof value.version !== 'number' || !Number.isInteger(value.version)) return value
    const [version, current] = [value.version, storedVersions[format]]
    if (version > current) {
      const message = `written by a newer schism (format ${version}, and this one reads up to ${current}); update schism`
      context.addIssue({ code: 'custom', path: ['version'], message })
    }
    if (version < 1 || version >= current) return value
    return { ...steps[format]!.slice(version - 1).reduce((fields, step) => step(fields), value), version: current }
  }, schema)
