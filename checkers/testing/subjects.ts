/** Operation generators and correct implementations for testing registers and key-value stores. */
import * as fc from 'fast-check'
import casRegister from '../models/cas-register.ts'
import kv from '../models/kv.ts'
import register from '../models/register.ts'
import type { TestedDataType } from './histories.ts'

type Value = number | null
const value = fc.nat(2)
/** A compare-and-set register. A failed compare-and-set may report the value that it found. */
export const casRegisterDataType: TestedDataType<Value> = {
  model: casRegister,
  initial: null,
  call: fc.oneof(
    fc.record({ f: fc.constant('read'), value: fc.constant(null) }),
    fc.record({ f: fc.constant('write'), value }),
    fc.record({ f: fc.constant('cas'), value: fc.tuple(value, value) }),
  ),
  perform: (state, { f, value: given }) => {
    if (f === 'read') return { state, type: 'ok', value: state }
    if (f === 'write') return { state: given as number, type: 'ok', value: given }
    const [from, to] = given as [number, number]
    if (state === from) return { state: to, type: 'ok', value: given }
    return { state, type: 'fail', value: to === 0 ? [from, to] : [from, to, state] }
  },
  wrong: ({ f, value: given }, pick, type) =>
    f === 'read' ? pick % 3 : type === 'fail' && pick < 50 ? [...(given as number[]), pick % 3] : given,
}

/** A register without compare-and-set. */
export const registerDataType: TestedDataType<Value> = {
  ...casRegisterDataType,
  model: register,
  call: casRegisterDataType.call.filter(({ f }) => f !== 'cas'),
}

/** A key-value store with append. */
export const kvDataType: TestedDataType<string> = {
  model: kv,
  initial: '',
  call: fc.record({
    f: fc.constantFrom('get', 'get', 'put', 'append'),
    value: fc.constantFrom('a', 'b', ''),
  }),
  perform: (state, { f, value: given }) => {
    if (f === 'get') return { state, type: 'ok', value: state }
    const after = f === 'put' ? String(given) : state + String(given)
    return { state: after, type: 'ok', value: given }
  },
  wrong: ({ f, value: given }, pick) => (f === 'get' ? ['', 'a', 'ab', 'b', 'aa', 'ba'][pick % 6] : given),
}
