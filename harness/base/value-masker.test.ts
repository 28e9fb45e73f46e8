import * as fc from 'fast-check'
import { afterEach, expect, test } from 'vitest'
import { addGivenVariables, addSecret, forgetSecrets } from './secrets.ts'
import { ValueMasker } from './value-masker.ts'

afterEach(forgetSecrets)

const TOKEN = 'marker-0123456789abcdef'

test('a token is masked in its field, and from then on wherever it occurs', () => {
  const masker = new ValueMasker()
  const values = [{ user: { access_token: TOKEN }, key: `other-${'0'.repeat(20)}` }, [`Bearer ${TOKEN}`]]
  expect(values.map((value) => masker.mask(value))).toEqual([
    { user: { access_token: '***1***' }, key: `other-${'0'.repeat(20)}` },
    ['Bearer ***1***'],
  ])
})

test('two texts are equal after masking only if they were before, and stay so', async () => {
  const field = fc.record({ name: fc.constantFrom('id', 'password'), nth: fc.nat(12) })
  const property = fc.property(fc.array(field), (fields) => {
    const masker = new ValueMasker()
    const texts = fields.map(({ nth }) => `${TOKEN}-${nth}.`)
    const masked = fields.map(({ name }, at) => masker.mask({ [name]: texts[at] })[name])
    expect(masked.map((text) => masked.indexOf(text))).toEqual(texts.map((text) => texts.indexOf(text)))
  })
  await fc.assert(property)
})

test('the encodings of secrets, two values of one variable, and stars of the application all stay different', async () => {
  const values = ['https://chat.test/a/q8Zr2LmX0pW4', 'https://chat.test/a/k3Jd92Lq0xT5', 'nameless secret/1']
  for (const value of values.slice(0, 2)) addGivenVariables({ HOOK: value })
  addSecret(values[2]!)
  const pieces = [...values, ...values.map(encodeURIComponent), '/a/q8Zr2LmX0pW4', '***', 'Bearer', TOKEN]
  const text = fc.array(fc.constantFrom(...pieces), { maxLength: 2 }).map((some) => some.join(' '))
  const property = fc.property(fc.array(fc.tuple(fc.constantFrom('id', 'token'), text)), (fields) => {
    const masker = new ValueMasker()
    const texts = fields.map(([, one]) => one)
    const masked = fields.map(([name, one]) => masker.mask({ [name]: one })[name]!)
    expect(masked.map((one) => masked.indexOf(one))).toEqual(texts.map((one) => texts.indexOf(one)))
    expect(masked.join()).not.toMatch(/q8Zr|k3Jd|nameless/)
  })
  await fc.assert(property)
})

test.each([
  [{ id: TOKEN, token: TOKEN }, false],
  [{ token: 'k3Jd92Lq0x' }, false],
  [{ sessionId: TOKEN }, false],
  [`{"resetToken":"${TOKEN}"}`, false],
  [{ data: 'eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.c2lnbmF0dXJl' }, false],
  [{ session: 'awaiting-confirmation', token: 'lock-17', key: TOKEN }, true],
])('in the answer %j, everything stays: %s', (answer, stays) => {
  const masked = new ValueMasker().mask(answer)
  if (stays) expect(masked).toBe(answer)
  else expect(JSON.stringify(masked)).not.toMatch(/marker|k3Jd|eyJ/)
})

test('a secret that an answer has as a number is masked too', () => {
  addSecret('4111111111111112', 'CARD')
  expect(new ValueMasker().mask({ cards: [4111111111111112, 7] })).toEqual({ cards: ['{env:CARD}', 7] })
})

test('a fencing token keeps its order, and a numeric secret under another name is masked', () => {
  const value = { token: '1700000000000000002', accessToken: '1700000000000000777' }
  expect(new ValueMasker().mask(value)).toEqual({ token: value.token, accessToken: expect.stringContaining('***') })
})
