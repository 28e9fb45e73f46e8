import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ValueMasker } from './value-masker.ts'

const TOKEN = 'marker-0123456789abcdef'

test('a token is masked in its field, and from then on wherever it occurs', () => {
  const masker = new ValueMasker()
  const values = [{ user: { access_token: TOKEN }, key: `other-${'0'.repeat(20)}` }, [`Bearer ${TOKEN}`]]
  expect(values.map((value) => masker.mask(value))).toEqual([
    { user: { access_token: '***' }, key: `other-${'0'.repeat(20)}` },
    ['Bearer ***'],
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
