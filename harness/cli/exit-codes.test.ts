/** The table of exit codes, with runs that execute locally. */
import { testExitCodes } from '../testing/exit-codes.ts'

// `test` executes its run itself, and `hunt` has child processes to end. `ci.test.ts` sends a real signal to `ci`.
const realSignals = ['test', 'hunt']

testExitCodes(async () => ({ usual: ['--jobs', '1'], interrupted: ['--jobs', '1'] }), { realSignals })
