/** A read/write register: `cas-register` without the compare-and-set operation. */
import { type Model, type ModelSettings, type Primitive, UnsupportedOperationError } from '../core/model.ts'
import { configure as casRegister, type RegisterOp } from './cas-register.ts'

export const configure = (settings: ModelSettings = {}): Model<Primitive, RegisterOp> => {
  const model = casRegister(settings)
  return {
    ...model,
    name: 'register',
    summary: 'a register with read, write and delete; each key is checked separately',
    configure,
    ...(model.registers && { registers: { ...model.registers, cas: false } }),
    operation: (recorded) => {
      if (recorded.f === 'cas') throw new UnsupportedOperationError('f "cas": expected read, write or delete')
      return model.operation(recorded)
    },
  }
}

export default configure()
