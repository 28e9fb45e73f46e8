/** The rules by which `atomic` compares a visit with the same calls, one at a time and without faults. */
import { defineRules, situationFromStat } from '../core/rule.ts'

const survivor = situationFromStat('survivors', 'a step that succeeded in spite of a fault')

export const visitRules = defineRules(
  { source: 'Burckhardt et al., "Line-Up: A Complete and Automatic Linearizability Checker", 2010' },
  {
    race: {
      says: 'calls at the same time act as if one came after the other',
      broken: 'let two calls race',
      situation: situationFromStat('races', 'two steps at the same time'),
    },
    'partial-effect': {
      says: 'a call with an unknown outcome leaves all or nothing',
      broken: 'left a call half done',
      situation: situationFromStat('unknowns', 'a step with an unknown outcome'),
    },
    'refused-with-effect': {
      says: 'a refused call leaves nothing',
      broken: 'refused a call that has had an effect',
      situation: situationFromStat('refusals', 'a step that was refused'),
    },
    'wrong-effect': {
      says: 'an acknowledged call has its whole effect, once',
      broken: 'acknowledged a call with a missing or repeated effect',
      situation: survivor,
    },
    'wrong-answer': {
      says: 'a fault does not change the answer to an acknowledged call',
      broken: 'gave a wrong answer after a fault',
      situation: survivor,
    },
  },
)
