/**
 * Lists the functions of a program in C, C++ or Rust. Their bounds come from the symbols. A stripped program still has
 * the table with which exceptions unwind the stack, `.eh_frame`, and that has the bounds too.
 */
import { binarySearch } from '../../../../checkers/shared/sorting.ts'
import { readLineRows } from './dwarf.ts'
import { type CodeFunction, Cursor, type Elf, type FunctionList, readString, readWord } from './elf.ts'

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
 */
export const demangle = (symbol: string): string => {
  const [start, isStandard] = /^_Z[ZLN]*[KVRO]*(S[a-z])?|^_R.*?Cs\w*?_/.exec(symbol) ?? []
  if (start === undefined) return symbol
  const names = isStandard ? ['std'] : []
  for (let at = start.length; /\d/.test(symbol[at] ?? ''); ) {
    const [digits] = /^\d+/.exec(symbol.slice(at))!
    at += digits.length + Number(digits)
    names.push(symbol.slice(at - Number(digits), at))
    if (/^_ZL?\d/.test(symbol)) break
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

const readSymbols = (elf: Elf, table: string, strings: string): readonly CodeFunction[] => {
  const { bytes } = elf.readSection(table)
  const names = elf.readSection(strings).bytes
  const functions: CodeFunction[] = []
  for (let at = 0; at + SYMBOL_SIZE <= bytes.length; at += SYMBOL_SIZE) {
    const [start, size] = [readWord(bytes, at + 8), readWord(bytes, at + 16)]
    if ((bytes[at + 4]! & 15) !== FUNCTION_SYMBOL || size === 0) continue
    functions.push({ name: demangle(readString(names, bytes.readUInt32LE(at))), start, size })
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

/**
 * A function without a symbol is named by its address, which `addr2line` can look up in a build that is not stripped.
 */
const readFrames = (elf: Elf): readonly CodeFunction[] => {
  const { address, bytes } = elf.readSection('.eh_frame')
  const usual = new Set<number>()
  const functions: CodeFunction[] = []
  for (let at = 0; at + 16 <= bytes.length; at += 4 + bytes.readUInt32LE(at)) {
    const distanceToCommon = bytes.readUInt32LE(at + 4)
    if (bytes.readUInt32LE(at) === 0) continue
    if (distanceToCommon === 0 && isUsualFrame(new Cursor(bytes, at + 8))) usual.add(at)
    if (!usual.has(at + 4 - distanceToCommon)) continue
    const start = address + at + 8 + bytes.readInt32LE(at + 8)
    functions.push({ name: `0x${start.toString(16)}`, start, size: bytes.readUInt32LE(at + 12) })
  }
  return functions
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
