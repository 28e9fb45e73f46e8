import { defineTest, eventually } from 'schism/test'
import { composeNote } from '../notes.js'

export default defineTest({
  compose: 'compose.yaml',
  actions: {
    upload(app, id) {
      const form = new FormData()
      form.set('file', new Blob([composeNote(id).repeat(20)]), `${id}.txt`)
      return app.post('/files', form)
    },
  },
  invariants: {
    'no part of an upload is left': eventually(
      (app) => app.get('/incoming'),
      (names) => names.length === 0,
    ),
  },
})
