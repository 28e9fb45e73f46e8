/**
 * Reads the line tables of a program that was built with debugging information: DWARF 2 to 5, section 6.2 of the
 * standard.
 */
import { Cursor, type Elf, type LineRow, readString } from './elf.ts'

/** The sections to which the names of files may point. */
type Strings = Readonly<Record<'general' | 'ofLines', Buffer>>

interface Header {
  /** Most advances of the address count in this many bytes. */
  readonly unit: number
  readonly lineBase: number
  readonly lineRange: number
  /** For each standard opcode from 1 on, the number of its operands. */
  readonly operandCounts: Buffer
  readonly files: readonly string[]
}

const CONTENT = { path: 1, folder: 2 }
const FORMS = { string: 0x08, generalString: 0x0e, unsigned: 0x0f, lineString: 0x1f }
/** The sizes of the forms for data. */
const FORM_SIZES: Readonly<Record<number, number>> = { 11: 1, 5: 2, 6: 4, 7: 8, 30: 16 }
const OPCODES = { extended: 0, copy: 1, address: 2, line: 3, file: 4, constant: 8, fixed: 9 }
const EXTENDED = { endSequence: 1, setAddress: 2 }

const readForm = (cursor: Cursor, form: number, strings: Strings): string | number => {
  if (form === FORMS.string) return cursor.string()
  if (form === FORMS.unsigned) return cursor.unsigned()
  if (form === FORMS.lineString) return readString(strings.ofLines, cursor.fixed(4))
  if (form === FORMS.generalString) return readString(strings.general, cursor.fixed(4))
  const size = FORM_SIZES[form]
  if (size === undefined) throw new RangeError(`unknown form ${form}`)
  return size > 8 ? cursor.fixed(8) + cursor.fixed(8) : cursor.fixed(size)
}

const joinPath = (folder: string | undefined, path: string): string =>
  path.startsWith('/') || !folder ? path : `${folder}/${path}`

/** Reads the folders or the files of version 5. */
const readPaths = (cursor: Cursor, strings: Strings, folders: readonly string[]): string[] => {
  const format = Array.from({ length: cursor.fixed(1) }, () => [cursor.unsigned(), cursor.unsigned()])
  const paths: string[] = []
  for (let left = cursor.unsigned(); left > 0 && format.length > 0; left--) {
    const entry = new Map(format.map(([content, form]) => [content, readForm(cursor, form!, strings)]))
    paths.push(joinPath(folders[Number(entry.get(CONTENT.folder))], `${entry.get(CONTENT.path)}`))
  }
  return paths
}

/** Reads the files of the earlier versions, whose numbers begin with 1. */
const readOldPaths = (cursor: Cursor): readonly string[] => {
  const [folders, files] = [[''], ['']]
  for (let path = cursor.string(); path !== ''; path = cursor.string()) folders.push(path)
  for (let path = cursor.string(); path !== ''; path = cursor.string()) {
    const [folder] = [cursor.unsigned(), cursor.unsigned(), cursor.unsigned()]
    files.push(joinPath(folders[folder], path))
  }
  return files
}

/** Leaves the cursor at the first opcode. */
const readHeader = (cursor: Cursor, strings: Strings): Header => {
  const version = cursor.fixed(2)
  if (version >= 5) cursor.at += 2
  const end = cursor.fixed(4) + cursor.at
  const unit = cursor.fixed(1)
  // The skipped fields concern other processors, and debuggers.
  cursor.at += version >= 4 ? 2 : 1
  const lineBase = (cursor.fixed(1) << 24) >> 24
  const lineRange = cursor.fixed(1)
  const count = cursor.fixed(1) - 1
  const operandCounts = cursor.bytes.subarray(cursor.at, cursor.at + count)
  cursor.at += count
  const files = version >= 5 ? readPaths(cursor, strings, readPaths(cursor, strings, [])) : readOldPaths(cursor)
  cursor.at = end
  return { unit, lineBase, lineRange, operandCounts, files }
}

/** Runs the line program of one unit. */
const runProgram = (cursor: Cursor, header: Header, onRow: (row: LineRow) => void): void => {
  const { unit, lineBase, lineRange, operandCounts, files } = header
  const firstSpecial = operandCounts.length + 1
  let [address, file, line] = [0, 1, 1]
  // The linker moves the rows of a function that it has dropped to address 0, from where they would overlap other code.
  let isDropped = false
  const emit = () => isDropped || onRow({ address, file: files[file] ?? '', line })
  while (cursor.at < cursor.bytes.length) {
    const opcode = cursor.fixed(1)
    if (opcode >= firstSpecial) {
      address += unit * Math.floor((opcode - firstSpecial) / lineRange)
      line += lineBase + ((opcode - firstSpecial) % lineRange)
      emit()
    } else if (opcode === OPCODES.extended) {
      const end = cursor.unsigned() + cursor.at
      const kind = cursor.fixed(1)
      if (kind === EXTENDED.endSequence) [address, file, line] = [0, 1, 1]
      if (kind === EXTENDED.setAddress) {
        address = cursor.fixed(8)
        isDropped = address === 0
      }
      cursor.at = end
    } else if (opcode === OPCODES.copy) emit()
    else if (opcode === OPCODES.address) address += unit * cursor.unsigned()
    else if (opcode === OPCODES.line) line += cursor.signed()
    else if (opcode === OPCODES.file) file = cursor.unsigned()
    else if (opcode === OPCODES.constant) address += unit * Math.floor((255 - firstSpecial) / lineRange)
    else if (opcode === OPCODES.fixed) address += cursor.fixed(2)
    else for (let left = operandCounts[opcode - 1]!; left > 0; left--) cursor.unsigned()
  }
}

/** Returns the rows for the wanted files, sorted by address. A unit that cannot be read is skipped. */
export const readLineRows = (elf: Elf, isWanted: (file: string) => boolean): readonly LineRow[] => {
  const { bytes } = elf.readSection('.debug_line')
  const strings = {
    general: elf.readSection('.debug_str').bytes,
    ofLines: elf.readSection('.debug_line_str').bytes,
  }
  const rows: LineRow[] = []
  for (let at = 0; at + 4 < bytes.length; at += 4 + bytes.readUInt32LE(at)) {
    const cursor = new Cursor(bytes.subarray(at + 4, at + 4 + bytes.readUInt32LE(at)))
    try {
      const header = readHeader(cursor, strings)
      const files = header.files.map((file) => (isWanted(file) ? file : ''))
      runProgram(cursor, { ...header, files }, (row) => {
        if (row.file !== '' && row.line > 0) rows.push(row)
      })
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
    }
  }
  return rows.sort((a, b) => a.address - b.address)
}
