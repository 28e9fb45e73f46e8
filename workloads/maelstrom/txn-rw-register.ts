/**
 * The `rw-register` workload for Maelstrom programs. As in Maelstrom, the version order assumes that writes follow
 * reads within a transaction.
 */
import type { Option } from '../../harness/index.ts'
import rwRegister from '../rw-register.ts'
import { defineTransactionWorkload } from './txn-list-append.ts'

const options = {
  ...rwRegister.options,
  'version-order': { ...rwRegister.options['version-order'], default: 'wfr-keys' } as Option,
}

export default defineTransactionWorkload({ ...rwRegister, options }, Number.isFinite, null)
