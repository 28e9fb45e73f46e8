import { defineTest, exactlyOnce } from 'schism/test'

export default defineTest({
  compose: 'compose.yaml',
  settle: '2s',
  actions: { order: { input: ({ id }) => `order-${id}`, run: (app, name) => app.post('/orders', { name }) } },
  invariants: { 'each order is kept once': exactlyOnce('order', (app) => app.get('/orders')) },
})
