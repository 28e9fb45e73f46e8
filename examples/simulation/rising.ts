/** Checks that tokens increase in real time: if token A was received before token B was requested, B must be greater than A. */
import { defineChecker } from 'schism'

export const rising = defineChecker({
  summary: 'tokens only rise',
  dataType: 'id',
  check(history) {
    // Only an `ok` operation has a token. Events are numbered in the order in which they happened.
    const tokens = [...history.operations()].flatMap(({ invoke, completion, outcome }) =>
      outcome === 'ok'
        ? [{ asked: invoke.index, got: completion!.index, value: Number(completion!.value) }]
        : [],
    )
    if (tokens.length < 2) return { valid: 'unknown', reason: 'fewer than two tokens to compare' }
    for (const later of tokens) {
      const earlier = tokens.find(({ got, value }) => got < later.asked && !(value < later.value))
      if (earlier === undefined) continue
      const summary = `token ${later.value} was given after token ${earlier.value}`
      const ops = [earlier.asked, later.asked]
      return { valid: false, anomalies: [{ type: 'token-fell', summary, ops }] }
    }
    return { valid: true, stats: { tokens: tokens.length } }
  },
})
