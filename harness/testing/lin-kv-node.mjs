// A Maelstrom node for the workload lin-kv: node lin-kv-node.mjs [MODE]. It is correct only in a one-node cluster.
//
//   correct        (default) a linearizable store that keeps its data in memory
//   never-start    exits before reading any input
//   lose-writes    acknowledges every write, and forgets every third
//   refuse         answers every request with "temporarily unavailable"
//   refuse-writes  answers only reads
//   die            serves 20 requests, and refuses all later ones
//   hang           serves 20 requests, and ignores all later ones
//   read-only      serves 20 requests, and then only reads
//   no-write       serves 20 requests, and then everything but plain writes
//   mute-n1        n0 is correct, and n1 ignores all clients
//   crash          throws an uncaught TypeError at the 21st request
//   assertion      reports a failed assertion at its first write, as an Antithesis SDK would
//   race           prints a report of Go's race detector at the 21st request, and goes on
//   log-assertion  logs a failed assertion at the 21st request, and goes on
//   log-corruption logs that its data is corrupt at the 21st request, and goes on
//   garbage        answers every third read without a value
//   garbage-code   answers every third read with an error whose code is a string
//   slow           answers after 100 ms
//   chatty         sends a message to itself for each request
//   flaky          refuses every third request
//   print-garbage  prints a line that is not a message at the 21st request
//
// An argument that starts with "@" names a file that contains the mode, so that one command can change its behaviour.
import { readFileSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'

const [argument = 'correct'] = process.argv.slice(2)
const mode = argument.startsWith('@') ? readFileSync(argument.slice(1), 'utf8').trim() : argument

if (mode === 'never-start') process.exit(3)

const HEALTHY_REQUESTS = 20
const errors = { unavailable: 11, missingKey: 20, otherValue: 22 }

const values = new Map()
const counts = { offers: 0, requests: 0, reads: 0, writes: 0 }

const error = (code) => ({ type: 'error', code })

const handlers = {
  read: ({ key }) => {
    if (mode === 'garbage' && ++counts.reads % 3 === 0) return { rubbish: true }
    if (mode === 'garbage-code' && ++counts.reads % 3 === 0) return error('banana')
    return values.has(key) ? { value: values.get(key) } : error(errors.missingKey)
  },
  write: ({ key, value }) => {
    if (mode !== 'lose-writes' || ++counts.writes % 3 !== 0) values.set(key, value)
    return {}
  },
  cas: ({ key, from, to }) => {
    if (!values.has(key)) return error(errors.missingKey)
    if (values.get(key) !== from) return error(errors.otherValue)
    values.set(key, to)
    return {}
  },
}

const failAssertion = () => {
  const kind = { assert_type: 'always', must_hit: true, hit: true, condition: false }
  const line = JSON.stringify({ antithesis_assert: { message: 'nobody writes', ...kind } })
  writeFileSync(process.env.ANTITHESIS_SDK_LOCAL_OUTPUT, `${line}\n`)
}

const logged = {
  race: 'WARNING: DATA RACE\nWrite at 0xc0 by goroutine 8:\n  main.put()\n\nPrevious read at 0xc0 by goroutine 7:\n  main.get()',
  'log-assertion': 'Assertion failed: the term never goes back',
  'log-corruption': 'FATAL: data corruption detected',
}

/** @returns the fields of the answer; undefined for no answer */
const answer = (body) => {
  if (body.type === 'init') return {}
  if (mode === 'flaky' && ++counts.offers % 3 === 0) return error(errors.unavailable)
  if (mode === 'refuse') return error(errors.unavailable)
  if (mode === 'refuse-writes' && body.type !== 'read') return error(errors.unavailable)
  if (++counts.requests > HEALTHY_REQUESTS) {
    if (mode === 'hang') return undefined
    if (mode === 'die') return error(errors.unavailable)
    if (mode === 'read-only' && body.type !== 'read') return error(errors.unavailable)
    if (mode === 'no-write' && body.type === 'write') return error(errors.unavailable)
    if (mode === 'crash') throw new TypeError('the log has a hole')
    if (mode === 'print-garbage') console.log('debug: here')
  }
  if (counts.requests === HEALTHY_REQUESTS + 1 && Object.hasOwn(logged, mode)) console.error(logged[mode])
  if (mode === 'assertion' && body.type === 'write' && counts.writes++ === 0) failAssertion()
  return handlers[body.type](body)
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, dest, body } = JSON.parse(line)
  if (mode === 'mute-n1' && dest === 'n1' && body.type !== 'init') return
  if (src === dest) return
  if (mode === 'chatty') console.log(JSON.stringify({ src: dest, dest, body: { type: 'gossip' } }))
  const fields = answer(body)
  if (fields === undefined) return
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields }
  const send = () => console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
  if (mode === 'slow') setTimeout(send, 100)
  else send()
})
