import { always, defineTest } from 'schism/test'
import { send } from '../actions.js'

export default defineTest({
  compose: 'compose.yaml',
  actions: { send: { ...send, mayRunOut: true } },
  invariants: {
    'at most 20 claims': always(
      (app) => app.get('/events'),
      (claims) => claims.length <= 20,
    ),
  },
})
