/**
 * Lists the functions of a program in C, C++ or Rust. Their bounds come from the symbols. A stripped program still has
 * the table with which exceptions unwind the stack, `.eh_frame`, and that has the bounds too.
 */
import { binarySearch } from '../../../../checkers/shared/sorting.ts'
import { readLineRows } from './dwarf.ts'
import { type CodeFunction, Cursor, type Elf, type FunctionList, readString, readWord, type Section } from './elf.ts'

const SYMBOL_SIZE = 24
const FUNCTION_SYMBOL = 2
/**
 * Addresses are signed integers of four bytes that count from their own position. Compilers for x86-64 and arm64 use
 * nothing else.
 */
const RELATIVE_ADDRESSES = 0x1b

const LIBRARY_FUNCTION = /^(_|(std|core|alloc)::)/
const LIBRARY_FILE = /^(\/usr\/(include|lib)|\/rustc|\/rust\/deps|library)\/|\/include\/c\+\+\//
const RUST_ESCAPES: Readonly<Record<string, string>> = { LT: '<', GT: '>', RF: '&', C: ',' }

/**
 * Joins the names in a symbol of C++ or Rust: `_ZN5store5Cache3getEi` becomes `store::Cache::get`. Types are left out.
 * @param hasStatics whether a static function in a namespace gets its own name. Stored pauses use the namespace's.
 */
export const demangle = (symbol: string, hasStatics = false): string => {
  const [start, isStandard] = /^_Z[ZLN]*[KVRO]*(S[a-z])?|^_R.*?Cs\w*?_/.exec(symbol) ?? []
  if (start === undefined) return symbol
  const names = isStandard ? ['std'] : []
  for (let at = start.length; /\d/.test(symbol[at] ?? '');) {
    const [digits] = /^\d+/.exec(symbol.slice(at))!
    at += digits.length + Number(digits)
    names.push(symbol.slice(at - Number(digits), at))
    if (/^_ZL?\d/.test(symbol)) break
    if (hasStatics && symbol[at] === 'L') at++
  }
  const readable = names
    .filter((name) => !/^h[\da-f]{16}$/.test(name))
    .map((name) => name.replace(/^_\$/, '$').replace('_GLOBAL__N_1', '(anonymous)'))
    .join('::')
    .replaceAll('..', '::')
    .replaceAll(/\$u([\da-f]{2})\$/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
    .replaceAll(/\$([A-Z]+)\$/g, (all, name) => RUST_ESCAPES[name] ?? all)
  return readable || symbol
}

/** @param address asks only for the first function that contains it */
const readSymbols = (elf: Elf, table: string, strings: string, address?: number): readonly CodeFunction[] => {
  const { bytes } = elf.readSection(table)
  const names = elf.readSection(strings).bytes
  const functions: CodeFunction[] = []
  for (let at = 0; at + SYMBOL_SIZE <= bytes.length; at += SYMBOL_SIZE) {
    const [start, size] = [readWord(bytes, at + 8), readWord(bytes, at + 16)]
    if ((bytes[at + 4]! & 15) !== FUNCTION_SYMBOL || size === 0) continue
    if (address !== undefined && (address < start || address >= start + size)) continue
    const symbol = readString(names, bytes.readUInt32LE(at))
    if (address !== undefined) return [{ name: demangle(symbol, true), start, size }]
    functions.push({ name: demangle(symbol), start, size })
  }
  return functions
}

/**
 * Whether the entries that refer to this common entry describe ordinary functions, with the usual kind of addresses.
 */
const isUsualFrame = (cursor: Cursor): boolean => {
  const version = cursor.fixed(1)
  const augmentation = cursor.string()
  if (version !== 1 || !/^zP?L?R$/.test(augmentation)) return false
  // Two alignments and the register of the return address come before the size of the data, whose last byte is the
  // encoding.
  for (let field = 0; field < 3; field++) cursor.unsigned()
  const size = cursor.unsigned()
  return cursor.bytes[cursor.at + size - 1] === RELATIVE_ADDRESSES
}

/** Lists the functions in `.eh_frame`. `at` is the position of a function's entry. */
export function* listFrameEntries({ address, bytes }: Section): Generator<{ start: number; size: number; at: number }> {
  const usual = new Set<number>()
  for (let at = 0; at + 16 <= bytes.length; at += 4 + bytes.readUInt32LE(at)) {
    const distanceToCommon = bytes.readUInt32LE(at + 4)
    if (bytes.readUInt32LE(at) === 0) continue
    if (distanceToCommon === 0 && isUsualFrame(new Cursor(bytes, at + 8))) usual.add(at)
    if (usual.has(at + 4 - distanceToCommon))
      yield { start: address + at + 8 + bytes.readInt32LE(at + 8), size: bytes.readUInt32LE(at + 12), at }
  }
}

/**
 * A function without a symbol is named by its address, which `addr2line` can look up in a build that is not stripped.
 */
const readFrames = (elf: Elf): readonly CodeFunction[] =>
  Array.from(listFrameEntries(elf.readSection('.eh_frame')), ({ start, size }) => ({
    name: `0x${start.toString(16)}`,
    start,
    size,
  }))

/** Returns the name of the function that contains an address. */
export const findSymbol = (elf: Elf, address: number): string | undefined => {
  const [table, strings] = elf.has('.symtab') ? ['.symtab', '.strtab'] : ['.dynsym', '.dynstr']
  // The compiler moves unlikely code, such as a call of `abort`, into a part with this suffix.
  return readSymbols(elf, table, strings, address)[0]?.name.replace(/\.cold(\.\d+)?$/, '')
}

export const listNativeFunctions = (elf: Elf): FunctionList => {
  const all = elf.has('.symtab')
    ? readSymbols(elf, '.symtab', '.strtab')
    : [...readFrames(elf), ...readSymbols(elf, '.dynsym', '.dynstr')]
  const rows = readLineRows(elf, (file) => !LIBRARY_FILE.test(file))
  const findRow = (address: number) => binarySearch(0, rows.length, (at) => rows[at]!.address >= address)
  const listLines = ({ start, size }: CodeFunction) => rows.slice(findRow(start), findRow(start + size))
  // A template of the library may have the program's own code inlined, as `std::thread` has the body of its lambda.
  const functions = [...new Map(all.map((one) => [one.start, one])).values()]
    .filter((one) => !LIBRARY_FUNCTION.test(one.name) || listLines(one).length > 0)
    .sort((a, b) => a.start - b.start)
  return { functions, listLines }
}
