import { defineTest, exactlyOnce } from 'schism/test'
import { send } from '../actions.js'

export default defineTest({
  compose: 'compose.yaml',
  services: ['api', 'worker'],
  actions: { send },
  invariants: { 'each event is delivered': exactlyOnce('send', (app) => app.get('/events')) },
})
