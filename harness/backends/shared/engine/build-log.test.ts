import { expect, test } from 'vitest'
import { findBuildError } from './build-log.ts'

test('the error line is found even far from the end of the log, along with the failed step', () => {
  const log = [
    'Step 1/3 : FROM debian',
    ' ---> f88cd41fb316',
    'Step 2/3 : RUN apt-get install -y no-such-package',
    ' ---> Running in 939c0fa61fe3',
    '\u001b[91mE: Unable to locate package no-such-package\u001b[0m',
    ...Array.from({ length: 30 }, (_, nth) => `fetching part ${nth}`),
    'Removing intermediate container 939c0fa61fe3',
    "The command '/bin/sh -c apt-get install -y no-such-package' returned a non-zero code: 100",
  ]
  expect(findBuildError(log.join('\n'))).toBe(
    'E: Unable to locate package no-such-package ("apt-get install -y no-such-package" failed with exit code 100)',
  )
})

test.each([
  'process "/bin/sh -c make" did not complete successfully: exit code: 2',
  'executor failed running [/bin/sh -c make]: exit code: 2',
])('a BuildKit failure is recognized: %s', (end) => {
  const log = ['cc main.c', 'main.c:3: error: expected expression', end, end]
  expect(findBuildError(log.join('\n'))).toBe('main.c:3: error: expected expression ("make" failed with exit code 2)')
})

test.each([
  '"/a.txt" not found: not found',
  'failed to calculate checksum of ref moby::x1: "/a.txt": not found',
  'failed to compute cache key: "/a.txt" not found: not found',
])('a missing file is named once: %s', (reason) => {
  expect(findBuildError(`#5 [2/2] COPY a.txt /\n#5 ERROR: ${reason}`)).toBe('"/a.txt" not found')
})

test('the summary quotes the last lines if there is no error line, and at most six of many errors', () => {
  expect(findBuildError('Step 1/1 : RUN x\none\ntwo')).toBe('one; two')
  const errors = Array.from({ length: 99 }, (_, nth) => `error ${nth}`).join('\n')
  expect(findBuildError(errors)).toBe('error 0; error 1; error 2; …; error 96; error 97; error 98')
  expect(findBuildError('\n')).toBe('the builder gave no reason')
})
