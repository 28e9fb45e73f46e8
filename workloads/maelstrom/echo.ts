/** Maelstrom's echo workload: a node must reply with the payload of the request. */

import { z } from 'zod'
import { type Rule, withRules } from '../../checkers/core/rule.ts'
import { successfulOperations } from '../../checkers/rules/situations.ts'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import { defineChecker, makeVerdict } from '../../checkers/shared/define-checker.ts'
import { iterate } from '../../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import { createMaelstromClaim, defineProgramClient, defineProgramWorkload, requiredValueSchema } from './shared.ts'

const replySchema = z.object({ echo: requiredValueSchema })

const rule: Rule = {
  name: 'wrong-echo',
  says: 'the answer has the payload of the request',
  broken: 'answered with another payload than it was sent',
  source: "Maelstrom's echo workload",
  situation: successfulOperations,
}

const echo = withRules(
  [rule],
  defineChecker('echo', (history) => {
    const wrong = [...history.operations()].find(
      ({ invoke, completion, outcome }) => outcome === 'ok' && completion!.value !== invoke.value,
    )
    const anomaly = wrong && {
      type: 'wrong-echo',
      summary: `${wrong.invoke.node} answered "${wrong.invoke.value}" with ${JSON.stringify(wrong.completion!.value)}`,
      ops: [wrong.invoke.index],
    }
    return makeVerdict([anomaly], [], {}, undefined)
  }),
)

export default defineProgramWorkload({
  summary: 'does a node answer with what it was sent?',
  claim: createMaelstromClaim('linearizable', 'the answer has the payload of the request'),
  safe: ['echo'],
  promises: promiseLevelsByWorkload.invariant,
  options: {},
  plan: () => ({
    generator: iterate(0, (nth) => [{ f: 'echo', value: `Please echo ${nth}` }, nth + 1]),
    checkers: { echo, stats: createStatsChecker() },
  }),
  open: defineProgramClient(
    () =>
      async ({ value }, ask) =>
        (await ask({ type: 'echo', echo: value }, replySchema)).echo,
  ),
})
