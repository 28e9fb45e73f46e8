// The actions of the services that keep notes. Each note is written once, so a read has one right answer.
import assert from 'node:assert/strict'

export const composeNote = (id) => `${id}: ${'Всё течёт, всё меняется. '.repeat(8)}`

const isWritten = ({ action, outcome }) => action === 'write' && outcome === 'ok'

export const actions = {
  write: (app, id) => app.put(`/notes/${id}`, Buffer.from(composeNote(id))),
  read: {
    readOnly: true,
    input: ({ random, calls }) => random.pick(calls.filter(isWritten)).input,
    async run(app, id) {
      const text = await app.get(`/notes/${id}`)
      assert(text === composeNote(id), `note ${id} is ${JSON.stringify(text)}`)
    },
  },
}
