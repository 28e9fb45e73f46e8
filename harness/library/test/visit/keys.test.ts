import { expect, test } from 'vitest'
import { replaceKeys, StepKeys } from './keys.ts'

test('a key is found in a header, in the query and in the body, and nothing else changes', () => {
  const request = {
    url: new URL('http://api/orders?a=b&idempotency_key=k'),
    headers: new Headers({ 'Idempotency-Key': 'k', 'api-key': 'k' }),
    body: '{"key":"k","idempotencyKey":"k"}',
  }
  replaceKeys(request, (key) => `${key}2`)
  expect([request.url.search, [...request.headers.values()], request.body]).toEqual([
    '?a=b&idempotency_key=k2',
    ['k', 'k2'],
    '{"key":"k","idempotencyKey":"k2"}',
  ])
})

const sendWithNewKey = (body: RequestInit['body']) => {
  const request = { url: new URL('http://api/orders'), headers: new Headers(), body }
  replaceKeys(request, (key) => new StepKeys().choose('order', 'new', key))
  return request.body
}

test.each([
  ['{"idempotency_key":4711}', '{"idempotency_key":5822}'],
  ['{"idempotencyKey": 95,"n":1}', '{"idempotencyKey": 6,"n":1}'],
  ['{"idempotency_ttl":60}', '{"idempotency_ttl":60}'],
])('a key may be a number: %s becomes %s', (written, sent) => {
  expect(sendWithNewKey(written)).toBe(sent)
})

test("a key is found beside a file, and the test's own form stays as it is", () => {
  const [form, file] = [new FormData(), new File(['text'], 'a.txt')]
  form.append('idempotency_key', 'k1')
  form.append('file', file)
  expect([...(sendWithNewKey(form) as FormData).values(), form.get('idempotency_key')]).toEqual(['l2', file, 'k1'])
})

test.each([
  ['3f1c7a52-9b0e-4d68-8a41-6e2d5c90b7f3', '3f1c7a52-9b0e-4d68-8a41-6e2d5c01c8a4'],
  ['"Z-9"', '"G-0"'],
  ['a%2Fb', 'b%2Fc'],
])('the new key for %s has the same form', (written, other) => {
  expect(new StepKeys().choose('order', 'new', written)).toBe(other)
})

test.each([
  [undefined, 'same', 'a'],
  ['same', undefined, 'a'],
  [undefined, undefined, 'b'],
] as const)('after a call that asks for the %s key, one that asks for the %s key sends %s', (first, second, sent) => {
  const keys = new StepKeys()
  expect([keys.choose('order', first, 'a'), keys.choose('order', second, 'b')]).toEqual(['a', sent])
})
