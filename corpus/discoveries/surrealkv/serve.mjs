// Serves Maelstrom's txn-list-append, one request at a time. Every error counts as an unknown outcome.
import { createInterface } from 'node:readline'

async function apply(txn, { get, put }) {
  const results = []
  for (const [f, key, value] of txn) {
    const list = JSON.parse((await get(key)) ?? '[]')
    // Long values make pages split and logs grow.
    if (f === 'append')
      await put(key, JSON.stringify([...list, value]).padEnd(700 * (list.length + 1)))
    results.push([f, key, f === 'r' ? list : value])
  }
  return results
}

export async function serve(transact) {
  for await (const line of createInterface({ input: process.stdin })) {
    const { src, dest, body } = JSON.parse(line)
    let answer = { type: `${body.type}_ok` }
    try {
      if (body.txn) answer.txn = await transact((store) => apply(body.txn, store))
    } catch (error) {
      answer = { type: 'error', code: 13, text: `${error}` }
    }
    console.log(
      JSON.stringify({ src: dest, dest: src, body: { ...answer, in_reply_to: body.msg_id } }),
    )
  }
}
