/** Programs that were built on this host start in the engine, and behave there as they do here. */
import { copyFileSync, mkdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join } from 'node:path'
import { execa } from 'execa'
import { beforeAll, expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../../results/testing/folders.ts'
import { listLibraries } from './libraries.ts'

const bin = join(import.meta.dirname, '../../../../bin/schism.mjs')
const cwd = createTestFolder()
/** Stands for an installation outside the project. */
const prefix = createTestFolder()
const write = writerIn(cwd)

/** An echo node. It needs a library, loads a plug-in, and uses the C++ library of the host's compiler. */
const NODE = String.raw`
#include <dlfcn.h>
#include <iostream>
#include <string>
extern "C" int linked();
int main() {
  void *plugIn = dlopen("libplug.so", RTLD_NOW);
  if (!plugIn || linked() != 7) return 1;
  for (std::string line; std::getline(std::cin, line);) {
    auto rename = [&](std::string from, std::string to) { line.replace(line.find(from), from.size(), to); };
    rename("\"src\"", "\"DEST\""), rename("\"dest\"", "\"src\""), rename("\"DEST\"", "\"dest\"");
    rename("\"msg_id\"", "\"in_reply_to\"");
    line.insert(line.find('"', line.find("\"type\":\"") + 8), "_ok");
    std::cout << line << std::endl;
  }
}`

const run = (command: string) => execa('sh', ['-ec', command], { cwd, env: { P: prefix } })

beforeAll(async () => {
  for (const folder of ['bin', 'lib', 'glibc']) mkdirSync(join(prefix, folder))
  const glibc = listLibraries([realpathSync('/bin/sh')])
  for (const path of glibc) copyFileSync(path, join(prefix, 'glibc', basename(path)))
  write('node.cc', NODE)
  write('library.c', 'int linked(void) { return 7; }')
  write('.gitignore', 'build\n')
  write('script', `#!${prefix}/bin/interpreter\n`)
  write('wrapper.sh', '#!/bin/sh\nhere=$(dirname "$0")\nLD_LIBRARY_PATH="$here/build" exec "$here/build/node"\n')
  await run(`git init -q; mkdir build; chmod +x script wrapper.sh; c++ -c node.cc -o build/node.o
    cc -shared -fPIC library.c -o build/liblinked.so; cp build/liblinked.so build/libplug.so; cp build/*.so $P/lib
    link="c++ build/node.o -Lbuild -llinked -o"
    $link build/node
    $link $P/bin/interpreter -Wl,-rpath,'$ORIGIN/../lib':$P/glibc,--dynamic-linker,$P/glibc/${basename(glibc[0]!)}`)
})

test.each([
  ['a program with libraries in LD_LIBRARY_PATH', 'build/node', { LD_LIBRARY_PATH: join(prefix, 'lib') }],
  ['a wrapper of a program and libraries that Git ignores', './wrapper.sh', {}],
  // The sandbox has only those parts of /tmp that the command mentions.
  ['a script whose interpreter has a loader and an RPATH of its own', `./script ${prefix}`, {}],
])('%s gives the same history in the engine as on the host', async (_, program, variables) => {
  const histories = []
  for (const place of ['host', 'engine']) {
    const store = createTestFolder()
    const options = `-w echo --nodes 1 --time-limit 1 --seed 1 --backend virtual-time --store ${store}`.split(' ')
    const env = { ...variables, SCHISM_VIRTUAL_TIME: place }
    await execa(process.execPath, [bin, 'test', '--program', program, ...options], { cwd, env })
    // The engine adds a note about the files that Git ignores.
    histories.push(readFileSync(join(store, 'latest/history.jsonl'), 'utf8').replace(/.*"left-out".*\n/, ''))
  }
  expect(histories[0]).toContain('"type":"ok"')
  expect(histories[1]).toBe(histories[0])
})
