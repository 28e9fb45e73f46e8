import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { quoteLoggedError } from './logged-error.ts'

const quote = (log: string) => quoteLoggedError(log.split('\n')).logLine

const runProgram = (command: string, ...argv: string[]): string => spawnSync(command, argv, { encoding: 'utf8' }).stderr

test.each([
  ['its source line looks like an error', "if (1) throw new Error('assertion failed')", 'Error: assertion failed'],
  ['it has a cause', "throw new Error('no log', { cause: new TypeError('inner') })", 'Error: no log'],
  ['it has several lines', "throw new Error('no log\\nError: inner')", 'Error: no log'],
  ["it is an 'error' event", "new (require('events'))().emit('error', new Error('no log'))", 'Error: no log'],
  [
    'a handler logs it with its fields',
    "console.error(Object.assign(new Error('no log\\nat all', { cause: new Error('inner') }), { code: 1 })); console.error('bye')",
    'Error: no log',
  ],
  [
    'a handler logs it as JSON',
    "console.error(JSON.stringify({ level: 'fatal', err: { stack: new Error('no log').stack } }))",
    'Error: no log',
  ],
])('the first line of an error of Node is quoted if %s', (_, script, line) => {
  expect(quote(runProgram(process.execPath, '-e', script))).toBe(line)
})

const CHAINED = "def f():\n  try: {}[1]\n  except KeyError as e: raise OSError('no log') from e\n"

test.skipIf(process.platform === 'win32').each([
  ['it is chained', `${CHAINED}f()`],
  ['it is chained in a thread', `${CHAINED}import threading; threading.Thread(target=f).start()`],
  [
    'details follow it',
    "raise OSError('no log\\nDETAIL: a\\n[SQL: b]\\n[parameters: c]\\n(Background on this error)')",
  ],
])('the last exception of Python is quoted if %s', (_, script) => {
  expect(quote(runProgram('python3', '-S', '-c', script))).toBe('OSError: no log')
})

/** The line that must be quoted begins with `>`. */
test.each(
  Object.entries({
    'a group of exceptions in Python': `  + Exception Group Traceback (most recent call last):
  |   File "<string>", line 1, in <module>
  | >ExceptionGroup: no log (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "<string>", line 1, in f
    | KeyError: 1
    +------------------------------------`,
    'an exception that Java has logged': `12:00:00 ERROR Main - cannot start
>java.lang.IllegalStateException: no log
\tat Main.main(Main.java:5)
Caused by: java.io.IOException: inner
\tat Main.open(Main.java:9)
\t... 1 more`,
    'an error of Ruby in a script without a suffix': `>bin/store:3:in 'Object#open': no log (RuntimeError)
\tfrom bin/store:6:in '<main>'
bin/store:1:in 'Integer#/': divided by 0 (ZeroDivisionError)
\tfrom bin/store:6:in '<main>'`,
    'an exception of PHP': `>PHP Fatal error:  Uncaught RuntimeException: no log in /app/store.php:3
Stack trace:
#0 /app/store.php(5): open()
#1 {main}
  thrown in /app/store.php on line 3`,
    "an error that Rust's main returns": '>Error: no log\n\nCaused by:\n    No such file or directory (os error 2)',
    'a panic of Rust with the ID of its thread':
      ">thread 'main' (7) panicked at 'no log', src/main.rs:4:5\nnote: run with `RUST_BACKTRACE=1`",
    'an assertion of C': ">store: store.c:3: main: Assertion `log' failed.\nAborted (core dumped)",
    'an exception of C++':
      "terminate called after throwing an instance of 'std::runtime_error'\n  >what():  no log\nAborted",
    'a complaint after an exception': 'Error: retrying\n    at f (store.js:1:1)\n>fatal: lease lost',
  }),
)('%s is quoted by its message', (_, log) => {
  const marked = /(^ *|\| )>(.*)/m
  expect(quote(log.replace(marked, '$1$2'))).toBe(marked.exec(log)![2])
})
