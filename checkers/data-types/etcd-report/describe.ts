/** Formats requests and responses for the summaries of anomalies. */
import { abbreviateList } from '../../shared/format.ts'
import type { EtcdOperation, EtcdWatch } from './requests.ts'
import type { ActionResult, KeyRange, KeyVersion, TxnAction } from './store.ts'

const quote = JSON.stringify

export const describeVersion = ({ key, value, modRevision, version }: KeyVersion): string =>
  `${quote(key)} = ${value} (revision ${modRevision}${version === 0 ? '' : `, version ${version}`})`

export const describeResult = ({ versions, count, deleted }: ActionResult): string => {
  if (deleted > 0) return `${deleted} deleted`
  const shown = abbreviateList(versions.map(describeVersion)) || 'nothing'
  return count === versions.length ? shown : `${shown} of ${count} keys`
}

export const describeWatch = ({ key, isPrefix, start }: EtcdWatch): string =>
  `the watch of ${isPrefix ? 'the prefix ' : ''}${quote(key)}${start === 0 ? '' : ` from revision ${start}`}`

const describeRange = ({ start, end }: KeyRange): string =>
  end === '' ? `get ${quote(start)}` : `range ${quote(start)} to ${quote(end)}`

const describeAction = (action: TxnAction): string => {
  if (action.kind === 'range') return describeRange(action.range)
  const place = `${action.kind} ${quote(action.key)}`
  return action.kind === 'put' ? `${place} = ${action.value}` : place
}

export const describeRequest = (op: EtcdOperation): string => {
  if (op.f === 'watch') return describeWatch(op.watch)
  if (op.f === 'compact') return `compact ${op.revision}`
  if (op.f === 'range') return `${describeRange(op.range)}${op.revision === 0 ? '' : ` at revision ${op.revision}`}`
  if (op.f !== 'txn') return `${op.f} ${op.lease}`
  const { conditions, success, failure } = op.transaction
  const all = (actions: readonly TxnAction[]) => actions.map(describeAction).join(', ') || 'nothing'
  const tests = conditions.map(
    ({ key, modRevision, version }) =>
      `${quote(key)} has ${version > 0 ? `version ${version}` : `revision ${modRevision}`}`,
  )
  if (tests.length === 0) return all(success)
  return `if ${tests.join(' and ')} then ${all(success)} else ${all(failure)}`
}

export const describeOperation = (op: EtcdOperation): string => {
  const { response } = op
  const request = describeRequest(op)
  if (response?.refusal !== undefined) return `${request} → ${response.refusal} revision`
  if (response === undefined || response.revision === 0) return request
  const shown = response.results.filter(({ count, deleted }) => op.f === 'range' || count + deleted > 0)
  const parts = [...(response.failed ? ['condition false'] : []), ...shown.map(describeResult)]
  return `${request} → ${[...parts, `store at revision ${response.revision}`].join(', ')}`
}
