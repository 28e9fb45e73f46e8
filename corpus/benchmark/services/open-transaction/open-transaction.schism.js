import { conserved, defineTest } from 'schism/test'
import { send } from '../actions.js'

export default defineTest({
  compose: 'compose.yaml',
  actions: { send },
  invariants: { 'the total stays': conserved((app) => app.get('/accounts'), 200) },
})
