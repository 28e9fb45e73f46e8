/** Entry point of the command line. */
import { keepThreadPoolAwake } from './base/thread-pool.ts'
import { runCommandLine } from './cli/command-line.ts'

keepThreadPoolAwake()
process.exitCode = await runCommandLine(process.argv.slice(2), (code) => process.exit(code))
// Open handles, such as a driver's socket, must not keep the process alive.
setTimeout(() => process.exit(), 2000).unref()
