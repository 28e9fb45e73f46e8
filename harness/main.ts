/** Entry point of the command line. */
import { tuneV8 } from './base/compiler.ts'
import { keepThreadPoolAwake } from './base/thread-pool.ts'
import { runCommandLine } from './cli/command-line.ts'

tuneV8()
keepThreadPoolAwake()
process.exitCode = await runCommandLine(process.argv.slice(2), (code) => process.exit(code))
// Open handles, such as a driver's socket, must not keep the process alive.
setTimeout(() => process.exit(), 2000).unref()
