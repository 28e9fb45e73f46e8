import { defineTest, exactlyOnce } from 'schism/test'
import { send } from '../actions.js'

export default defineTest({
  compose: 'compose.yaml',
  services: ['api', 'worker'],
  actions: { send },
  invariants: { 'each flow ends': exactlyOnce('send', (app) => app.get('/events')) },
})
