/** The workload `rw-register`. As in Maelstrom, a transaction's write of a key follows the version that it has read. */
import { z } from 'zod'
import type { Option } from '../../harness/index.ts'
import rwRegister from '../rw-register.ts'
import { defineTransactions } from './txn-list-append.ts'

const options = {
  ...rwRegister.options,
  'version-order': { ...rwRegister.options['version-order'], default: 'wfr-keys' } as Option,
}

export default defineTransactions({ ...rwRegister, options }, z.number().nullable())
