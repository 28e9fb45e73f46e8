/** Entry point of the command line. */
import { cacheCompiledCode, tuneV8 } from './base/compiler.ts'
import { keepThreadPoolAwake } from './base/thread-pool.ts'
import { runCommandLine } from './cli/command-line.ts'

tuneV8()
// Other commands take far longer than their start, and the cache would keep the code of users' test files.
if (process.argv[2] === 'check') cacheCompiledCode()
keepThreadPoolAwake()
process.exitCode = await runCommandLine(process.argv.slice(2), (code) => process.exit(code))
// Open handles, such as a driver's socket, must not keep the process alive.
setTimeout(() => process.exit(), 2000).unref()
