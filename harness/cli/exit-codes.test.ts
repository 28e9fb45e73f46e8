/** The table of exit codes, with runs that execute locally. */
import { testExitCodes } from '../testing/exit-codes.ts'

testExitCodes(async () => ({ usual: ['--jobs', '1'], interrupted: ['--jobs', '1'] }))
