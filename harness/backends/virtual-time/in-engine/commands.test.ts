import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../../results/testing/folders.ts'
import { listRuntimePackages, usesHostPackages, whyCommandCannotRun } from './commands.ts'

const folder = createTestFolder()
mkdirSync(join(folder, 'bin'))

const write = writerIn(folder)

const writeBinary = (name: string, hex: string): string => write(name, Buffer.from(hex.padEnd(128, '0'), 'hex'))

const ELF = '7f454c46020101000000000000000000'
const x64 = writeBinary('x64', `${ELF}02003e00`)
const arm64 = writeBinary('arm64', `${ELF}0200b700`)
chmodSync(arm64, 0o755)
const mac = writeBinary('mac', 'cffaedfe0c000001')

test.each([
  ['a Mac', [mac], /mac was built for macOS: build it for Linux on arm64/],
  ['two kinds of Mac', [writeBinary('fat', 'cafebabe')], /built for macOS/],
  ['Windows', [writeBinary('node.exe', '4d5a90')], /built for Windows/],
  ['another processor', ['env', 'A=1', x64], /built for Linux on amd64.*GOARCH=arm64/],
  ["a Mac's Python", [writeBinary('bin/python3', 'cffaedfe'), 'a.py'], /write "python3" without/],
  ['a Mac, with the name of a runtime', [writeBinary('bin/node', 'cffaedfe')], /build it for Linux/],
  ['a compiler', ['go', 'run', '.'], /has no go: give a program for Linux on arm64/],
  ['an unknown runtime', [write('a.ts', '#!/usr/bin/env -S absent run\n')], /has no absent/],
])('a command for %s is refused with advice', (_, words, advice) => {
  expect(whyCommandCannotRun(words, 'arm64')).toMatch(advice)
})

test.each([
  ["a program for the engine's processor", [arm64], []],
  ['a Node script', [write('a.mjs', 'import "x"')], []],
  ['a script without a first line', [write('a.py', 'import sys')], ['python3']],
  ['a script without an ending', [write('a', '#!/usr/bin/env ruby\n')], ['ruby']],
  ['a script with an installed interpreter', [write('b', `#!${arm64} -x\n`)], []],
  ['a wrapper', [write('run', '#!/bin/sh\nexec java -jar a.jar\n')], ['default-jre-headless']],
  ['a class file', ['java', writeBinary('A.class', 'cafebabe')], ['default-jre-headless']],
])('%s is accepted, and gets its runtime', (_, words, [first]) => {
  expect(whyCommandCannotRun(words, 'arm64')).toBeUndefined()
  expect(listRuntimePackages(words).at(-1)).toBe(first)
})

test("only scripts outside Node may need this host's packages", () => {
  const commands = [['python3', 'a.py'], [write('run', '#!/bin/bash\njq .')], ['node', 'a.js'], [arm64]]
  expect(commands.map(usesHostPackages)).toEqual([true, true, false, false])
})
