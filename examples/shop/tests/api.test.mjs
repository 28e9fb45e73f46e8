// Ordinary tests of the shop, which know nothing of schism. They pass with each of its mistakes.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'

const base = process.env.SHOP_URL ?? 'http://localhost:3000'

async function call(method, path, body, headers = {}) {
  const response = await fetch(base + path, {
    method,
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  })
  return { status: response.status, body: JSON.parse((await response.text()) || 'null') }
}

const get = async (path) => (await call('GET', path)).body

test('a transfer moves money', async () => {
  const [first, second, third] = await get('/accounts')
  assert.equal((await call('POST', '/transfers', { from: 0, to: 1, amount: 10 })).status, 201)
  assert.deepEqual(await get('/accounts'), [first - 10, second + 10, third])
})

test('an account cannot be overdrawn', async () => {
  assert.equal((await call('POST', '/transfers', { from: 2, to: 1, amount: 999 })).status, 409)
})

test('a product shows its new price', async () => {
  for (const price of [5, 7]) {
    await call('PUT', '/products/1', { price })
    assert.deepEqual(await get('/products/1'), { price })
  }
})

test('an order is charged', async () => {
  const key = crypto.randomUUID()
  await call('POST', '/orders', { amount: 5 }, { 'idempotency-key': key })
  const isCharged = async () => (await get('/charges')).some(({ order }) => order === key)
  for (let tries = 0; tries < 100 && !(await isCharged()); tries++) await setTimeout(100)
  assert(await isCharged())
})
