// The whole test of the shop. Run it with "npx schism test".
import { always, conserved, defineTest, exactlyOnce, idempotent, linearizable } from 'schism/test'

const balances = (app) => app.get('/accounts')
const chargedKeys = async (app) => (await app.get('/charges')).map((charge) => charge.order)

export default defineTest({
  compose: 'compose.yaml',
  // The payment provider keeps its charges in memory, so only its links take faults.
  services: ['api', 'worker'],
  settle: '10s',

  actions: {
    transfer: {
      input: ({ random }) => ({
        from: random.int(0, 2),
        to: random.int(0, 2),
        amount: random.int(1, 20),
      }),
      run: (app, transfer) => app.post('/transfers', transfer),
    },
    order: {
      input: ({ id }) => `order-${id}`,
      run: (app, key) => app.post('/orders', { amount: 5 }, { 'idempotency-key': key }),
    },
    setPrice: {
      input: ({ id, random }) => ({ product: random.int(1, 2), price: id }),
      run: (app, { product, price }) => app.put(`/products/${product}`, { price }),
    },
    getPrice: {
      input: ({ random }) => ({ product: random.int(1, 2) }),
      run: async (app, { product }) => (await app.get(`/products/${product}`)).price,
      readOnly: true,
      weight: 2,
    },
  },

  invariants: {
    'the balances add up to 300': conserved(balances, 300),
    'no balance is negative': always(balances, (all) => all.every((balance) => balance >= 0)),
    'each order is charged once': exactlyOnce('order', chargedKeys),
    'a retry returns the same order': idempotent('order'),
    'a product shows its latest price': linearizable(['setPrice', 'getPrice'], {
      init: null,
      partition: ({ value }) => value.product,
      step: (price, { f, value }) =>
        f === 'setPrice' ? { state: value.price } : { state: price, result: price },
    }),
  },
})
