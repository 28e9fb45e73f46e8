/** The table of exit codes, with runs that execute locally. */
import { testExitCodes } from '../testing/exit-codes.ts'

testExitCodes(async () => ['--jobs', '1'])
