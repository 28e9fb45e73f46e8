import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { findEventualAnomalies, replicaHistories } from '../../testing/eventual.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { createEventualChecker } from './index.ts'

/** By the definition: a last read of some node, after all updates, finds a key empty whose write was acknowledged. */
const leavesReplicaEmpty = (history: History): boolean => {
  const operations = [...history.operations()].filter(({ outcome }) => outcome === 'ok')
  const rest = [...history].findLast(({ f, type }) => f !== 'read' && (type === 'invoke' || type === 'ok'))?.index ?? -1
  return operations.some(({ invoke, completion }) => {
    if (invoke.f !== 'read' || completion!.value !== null) return false
    const onKey = operations.filter((other) => other.invoke.key === invoke.key)
    const here = onKey.filter((other) => other.invoke.f === 'read' && other.invoke.node === invoke.node)
    return (
      onKey.some((other) => other.invoke.f !== 'read') &&
      here.some((other) => other.invoke.index > rest) &&
      here.every((other) => other.invoke.index < completion!.index)
    )
  })
}

test('if replicas may disagree, only a phantom or an empty replica is a violation', async () => {
  const check = createEventualChecker({ order: 'any', mayDisagree: true })
  const hasNoFault = (history: History): boolean => [...history].every(({ process }) => process !== 'nemesis')
  await fc.assert(
    fc.property(replicaHistories('register').filter(hasNoFault), (history) => {
      const hasPhantom = findEventualAnomalies(history, 'any').some((one) => one.startsWith('phantom'))
      expect(check(history, unlimited).valid === false).toBe(hasPhantom || leavesReplicaEmpty(history))
    }),
    { numRuns: propertyRuns(500) },
  )
})
