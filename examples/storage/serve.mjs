// Connects a storage engine to schism: it serves the workloads txn-list-append and lin-kv, one request at a time.
// You need not change this file.
import { createInterface } from 'node:readline'

// A damaged text reads as -1. No client writes that, so it is a violation.
async function load(read, key, missing, damaged) {
  const text = await read(key)
  try {
    return text === undefined || text === null ? missing : JSON.parse(text)
  } catch (error) {
    console.error(`error: key ${key} is damaged, and reads as -1: ${error.message}`)
    return damaged
  }
}

async function applyTransaction(txn, { read, write }) {
  const results = []
  for (const [f, key, value] of txn) {
    const list = await load(read, key, [], [-1])
    // Long values make pages split and logs grow.
    if (f === 'append')
      await write(key, JSON.stringify([...list, value]).padEnd(700 * (list.length + 1)))
    results.push([f, key, f === 'r' ? list : value])
  }
  return { txn: results }
}

async function applyToKey({ type, key, value, from, to }, { read, write }) {
  const old = type === 'write' ? undefined : await load(read, key, null, -1)
  if (old === null) return { type: 'error', code: 20 }
  if (type === 'read') return { value: old }
  if (type === 'cas' && old !== from) return { type: 'error', code: 22 }
  const next = value ?? to
  await write(key, `${next}`.padEnd(700 * (next % 16)))
  return {}
}

/**
 * Each function may be async. If one throws, the outcome of its operation counts as unknown.
 * - `open(folder)` opens or recovers the database in this folder, and returns it.
 * - `read(db, key)` returns the text of a key, which is a number; or undefined.
 * - `write(db, key, text)` stores it.
 * - `begin(db)`, `commit(db)` and `rollback(db)` are optional. Without them, use the workload lin-kv.
 *
 * Set `showsUnsynced` if a power failure may take back a write that a read has shown, but that was never acknowledged.
 */
export async function serve({ open, read, write, begin, commit, rollback, showsUnsynced }) {
  // All crash states share the work that is done before `open`.
  const { stdin, stdout } = process
  const lines = createInterface({ input: stdin })[Symbol.asyncIterator]()
  const db = await open(process.env.SCHISM_DATA)
  const store = { read: (key) => read(db, key), write: (key, text) => write(db, key, text) }
  const apply = async (body) => {
    try {
      await begin?.(db)
      const answer = await (body.txn ? applyTransaction(body.txn, store) : applyToKey(body, store))
      await commit?.(db)
      return answer
    } catch (error) {
      // The error may have ended the transaction already.
      await (async () => rollback?.(db))().catch(console.error)
      return { type: 'error', code: 13, text: `${error}` }
    }
  }
  const refusal = {
    type: 'error',
    code: 10,
    text: 'the adapter has no commit: use --workload lin-kv',
  }
  const greeting = showsUnsynced ? { shows_unsynced: true } : {}
  for await (const line of lines) {
    const { src, dest, body } = JSON.parse(line)
    const answer =
      body.type === 'init' ? greeting : body.txn && !commit ? refusal : await apply(body)
    const reply = { type: `${body.type}_ok`, ...answer, in_reply_to: body.msg_id }
    stdout.write(`${JSON.stringify({ src: dest, dest: src, body: reply })}\n`)
  }
}
