// One visit of the shop, without a rule of its own. Run it with "npx schism hunt visit/visit.schism.js".
import { atomic, defineTest } from 'schism/test'

export default defineTest({
  compose: '../compose.yaml',
  services: ['api', 'worker'],
  settle: '10s',
  visit: {
    transfer: (app) => app.post('/transfers', { from: 0, to: 1, amount: 10 }),
    setPrice: (app) => app.put('/products/1', { price: 5 }),
    getPrice: (app) => app.get('/products/1'),
    changePrice: (app) => app.put('/products/1', { price: 7 }),
    order: (app) => app.post('/orders', { amount: 5 }, { 'idempotency-key': 'order-1' }),
  },
  reads: {
    accounts: (app) => app.get('/accounts'),
    product: (app) => app.get('/products/1'),
    charges: (app) => app.get('/charges'),
  },
  invariants: { 'calls are atomic': atomic() },
})
