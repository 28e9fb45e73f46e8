import { defineTest, eventually } from 'schism/test'
import { send } from '../actions.js'

export default defineTest({
  compose: 'compose.yaml',
  services: ['api', 'worker', 'redis'],
  actions: { send },
  invariants: {
    'the worker empties the queue': eventually(
      (app) => app.get('/waiting'),
      (count) => count === 0,
    ),
  },
})
