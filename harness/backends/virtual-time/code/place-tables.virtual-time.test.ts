/** Checks the code addresses that schism picks for probes against the output of binutils. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { type PlaceTable, readPlaceTable } from './place-tables.ts'
import { demangle } from './symbols.ts'

const SOURCE = join(import.meta.dirname, '../testing/races/ids.c')
const cwd = mkdtempSync(join(tmpdir(), 'schism-places-'))
const program = join(cwd, 'program')
afterAll(() => rmSync(cwd, { recursive: true }))

const compile = async (flags: string, source = SOURCE): Promise<PlaceTable> => {
  await execa('cc', [...flags.split(' '), '-pthread', '-o', program, source])
  return readPlaceTable(program, program, 'pauses')!
}

const listPlaces = (table: PlaceTable) =>
  [...table.owners].map((owner, index) => {
    const place = table.describe(index)
    return { ...place, address: (table.list.functions[owner]!.start + place.offset!).toString(16) }
  })

test('each place in a stripped program with the whole C library begins an instruction', async () => {
  const places = listPlaces(await compile('-O2 -static -s'))
  const { stdout } = await execa('objdump', ['-d', '--no-show-raw-insn', program])
  const starts = new Set([...stdout.matchAll(/^ +([\da-f]+):/gm)].map(([, address]) => address))
  expect(places.length).toBeGreaterThan(10_000)
  expect(places.filter(({ address }) => !starts.has(address))).toEqual([])
})

test.each(['-gdwarf-3', '-gdwarf-4', '-gdwarf-5 -gz', '-g -Wl,--compress-debug-sections=zstd'])(
  'with %s, each place has the function and the line that addr2line finds',
  async (flags) => {
    const table = await compile(`-O0 ${flags}`)
    const places = listPlaces(table).filter(({ source }) => source !== undefined)
    const { stdout } = await execa('addr2line', ['-fsp', '-e', program, ...places.map((one) => one.address)])
    expect(places.length).toBeGreaterThan(20)
    expect(places.map((one) => `${one.function} at ${one.source}`)).toEqual(
      stdout.replaceAll(/ \(discriminator \d+\)/g, '').split('\n'),
    )
  },
)

test('data in a function and a jump into an instruction get no place', async () => {
  const x64 = {
    plain: 'mov (%rdi), %eax; ret',
    with_data: 'ret; .byte 0x8b, 0x07',
    with_overlap: 'je 1f; lock; 1: incl (%rdi); ret',
  }
  const arm64 = {
    plain: 'ldr w0, [x0]; ret',
    with_data: 'ret; .word 0xb9400000',
    with_constant: 'ldr x0, 1f; br x1; 1: .word 0xb9400000, 0xb9400000',
  }
  const bodies = {
    ...(process.arch === 'arm64' ? arm64 : x64),
    ...Object.fromEntries(Array.from({ length: 10 }, (_, nth) => [`empty_${nth}`, 'ret'])),
  }
  const functions = Object.entries({ ...bodies, main: 'ret' }).map(
    ([name, body]) => `.globl ${name}; .type ${name}, @function; ${name}: ${body}; .size ${name}, . - ${name}\n`,
  )
  writeFileSync(join(cwd, 'code.s'), functions.join(''))
  const places = listPlaces(await compile('-z noexecstack', join(cwd, 'code.s')))
  expect(places.map((one) => one.function).filter((name) => name! in bodies)).toEqual(['plain'])
})

test('a damaged program causes no error', async () => {
  await compile('-O1 -g')
  const whole = readFileSync(program)
  for (let at = 0; at < whole.length; at += 61) {
    writeFileSync(program, Buffer.concat([whole, Buffer.alloc(at)]).fill(0xff, at, at + 8))
    expect(() => readPlaceTable(program, program, 'pauses')).not.toThrow()
  }
})

test.each([
  ['count_up', 'count_up'],
  ['_ZL5flushP4Page', 'flush'],
  ['_ZNK5store5Cache3getEi', 'store::Cache::get'],
  ['_ZNSt6thread4joinEv', 'std::thread::join'],
  ['_ZN4node4main28_$u7b$$u7b$closure$u7d$$u7d$17h0123456789abcdefE', 'node::main::{{closure}}'],
  ['_RNvNtCs1234_4node5store3put', 'node::store::put'],
])('the symbol %s is named %s', (symbol, name) => {
  expect(demangle(symbol)).toBe(name)
})
