import { defineTest, linearizable } from 'schism/test'

export default defineTest({
  compose: 'compose.yaml',
  services: ['api'],
  actions: {
    write: (app, id) => app.put('/notes/1', Buffer.from(`text ${id}`)),
    read: { run: (app) => app.get('/notes/1'), readOnly: true, weight: 2 },
  },
  invariants: {
    'the note has its latest text': linearizable(['write', 'read'], {
      init: null,
      step: (text, { f, value }) =>
        f === 'write' ? { state: `text ${value}` } : { state: text, result: text },
    }),
  },
})
