/** A read/write register: `cas-register` without the compare-and-set operation. */
import { NotInModel } from '../core/model.ts';
import { configure as casRegister } from './cas-register.ts';
export const configure = (settings = {}) => {
    const model = casRegister(settings);
    return {
        ...model,
        name: 'register',
        summary: 'a register with read, write and delete; each key is checked separately',
        configure,
        ...(model.registers && { registers: { ...model.registers, cas: false } }),
        operation: (recorded) => {
            if (recorded.f === 'cas')
                throw new NotInModel('f "cas": expected read, write or delete');
            return model.operation(recorded);
        },
    };
};
export default configure();
