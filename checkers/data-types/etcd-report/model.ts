/** The sequential model of etcd's store, for the linearizability search. */
import type { Model } from '../../core/model.ts'
import { describeOperation } from './describe.ts'
import { findCoveredRevisions } from './observers.ts'
import { type EtcdOperation, type EtcdResponse, readEtcdOperation } from './requests.ts'
import {
  type ActionResult,
  EMPTY_STORE,
  type EtcdStore,
  grantLease,
  isSameResult,
  readRange,
  revokeLease,
  runTransaction,
} from './store.ts'

/**
 * Creates the model of etcd's store.
 * @param allows whether the watches and past reads agree with a step from one revision to the next
 */
export const createEtcdModel = (
  allows: (before: EtcdStore, after: EtcdStore, op: EtcdOperation) => boolean,
): Model<EtcdStore, EtcdOperation> => ({
  name: 'etcd-report',
  summary: "etcd's key-value store",
  init: EMPTY_STORE,
  operation: readEtcdOperation,
  step: (before, op) => {
    const after = apply(before, op)
    const revision = op.response?.revision
    if (after === undefined || (revision && revision !== after.revision)) return undefined
    return after.revision === before.revision || allows(before, after, op) ? after : undefined
  },
  pure: (op) =>
    op.f === 'txn'
      ? [...op.transaction.success, ...op.transaction.failure].every(({ kind }) => kind === 'range')
      : op.f === 'range' || op.f === 'watch' || op.response?.refusal !== undefined,
  stateKey: (store) => JSON.stringify(store),
  opKey: (op) => (op.f === 'watch' ? findCoveredRevisions(op.watch).to : JSON.stringify(op)),
  describe: describeOperation,
})

const apply = (before: EtcdStore, op: EtcdOperation): EtcdStore | undefined => {
  const { response } = op
  switch (op.f) {
    case 'txn': {
      const { after, failed, results } = runTransaction(before, op.transaction)
      const agrees = response === undefined || (response.failed === failed && hasResults(response, results))
      return agrees ? after : undefined
    }
    case 'range': {
      const revision = op.revision || before.revision
      if (response?.refusal !== findRefusal(before, revision, before.compacted)) return undefined
      // observers.ts checks reads of past revisions when a request creates that revision. No request creates revision
      // 1, so a read of revision 1 is checked here.
      const known = op.revision === 0 ? before : op.revision === EMPTY_STORE.revision ? EMPTY_STORE : undefined
      if (known === undefined || response === undefined || response.refusal) return before
      return hasResults(response, [readRange(known, op.range)]) ? before : undefined
    }
    case 'compact': {
      const refusal = findRefusal(before, op.revision, before.compacted + 1)
      if (response?.refusal !== refusal) return undefined
      return refusal === undefined ? { ...before, compacted: op.revision } : before
    }
    case 'leaseGrant':
      return grantLease(before, op.lease)
    case 'leaseRevoke':
      return revokeLease(before, op.lease)
    case 'watch':
      return findCoveredRevisions(op.watch).to <= before.revision ? before : undefined
  }
}

const findRefusal = (store: EtcdStore, revision: number, minRevision: number): EtcdResponse['refusal'] =>
  revision < minRevision ? 'compacted' : revision > store.revision ? 'future' : undefined

const hasResults = ({ results }: EtcdResponse, stored: readonly ActionResult[]): boolean =>
  results.length === stored.length && results.every((seen, nth) => isSameResult(seen, stored[nth]!))
