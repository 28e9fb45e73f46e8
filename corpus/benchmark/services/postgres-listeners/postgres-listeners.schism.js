import { defineTest, exactlyOnce } from 'schism/test'
import { send } from '../actions.js'

export default defineTest({
  compose: 'compose.yaml',
  actions: { send },
  invariants: { 'each event counts once': exactlyOnce('send', (app) => app.get('/events')) },
})
