/**
 * A lock with an owner and fencing tokens: `acquire` when it is free, `release` by its holder. See
 * `locks/operations.ts` for the forms that histories use.
 */
import { createLockModel } from './locks/model.ts';
export const configure = createLockModel({
    name: 'lock',
    summary: 'a lock with its holder and growing fencing tokens; each key is checked separately',
    reentrant: false,
});
export default configure();
