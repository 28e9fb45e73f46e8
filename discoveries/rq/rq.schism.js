import assert from 'node:assert'
import { defineTest, eventually } from 'schism/test'

export default defineTest({
  compose: 'compose.yaml',
  settle: '4m',
  rate: 5,
  actions: {
    plain: (app, id) => app.post(`/plain/${id}`),
    delayed: (app, id) => app.post(`/delayed/${id}`),
    unique: (app, id) => app.post(`/unique/${id}`),
    dependent: (app, id) => app.post(`/dependent/${id}`),
    flaky: (app, id) => app.post(`/flaky/${id}`),
  },
  invariants: {
    'every accepted job finishes or fails': eventually(
      (app) => app.get('/ended'),
      (ended, { calls }) => {
        for (const { action, input, outcome } of calls)
          if (outcome === 'ok') assert(ended.includes(input), `${action} job ${input} never ended`)
      },
    ),
  },
})
