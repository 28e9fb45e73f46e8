import { defineTest, linearizable } from 'schism/test'

export default defineTest({
  compose: 'unique.yaml',
  actions: { schedule: (app) => app.post('/') },
  invariants: {
    'a unique job is accepted once': linearizable(['schedule'], {
      init: false,
      step: (exists) => ({ state: true, result: exists ? 'duplicate' : 'accepted' }),
    }),
  },
})
