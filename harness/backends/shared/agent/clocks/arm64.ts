/**
 * Hooks an arm64 function and relocates its first instructions into a trampoline. PC-relative instructions cannot be
 * relocated. With branch target identification (BTI), an indirect call must land on a landing pad, so if the function
 * starts with one, the branch goes after it.
 */

const BTI_C = 0xd503245f
/** Landing pads: bti c, bti jc, paciasp, pacibsp. */
const landingPads: readonly number[] = [BTI_C, 0xd50324df, 0xd503233f, 0xd503237f]

/** A branch from one address (or offset) to another, preceded by a landing pad if the function had one. */
export const encodeJump = (from: number, to: number, old: Buffer): Buffer =>
  landingPads.includes(old.readUInt32LE(0))
    ? encodeInstructions(BTI_C, branch(from + 4, to))
    : encodeInstructions(branch(from, to))

/**
 * A trampoline for address `at`: the instructions that the jump overwrites, then a branch back. Undefined if one is
 * PC-relative.
 */
export const buildTrampoline = (from: number, at: number, old: Buffer): Buffer | undefined => {
  const covered = encodeJump(from, at, old).length
  for (let offset = 0; offset < covered; offset += 4) if (isRelative(old.readUInt32LE(offset))) return undefined
  return Buffer.concat([old.subarray(0, covered), encodeInstructions(branch(at + covered, from + covered))])
}

const branch = (from: number, to: number): number => (0x14000000 | (((to - from) >> 2) & 0x3ffffff)) >>> 0

/** The encodings of PC-relative instructions, as mask and value. */
const relative: readonly (readonly [number, number])[] = [
  [0x1f000000, 0x10000000], // adr, adrp
  [0x7c000000, 0x14000000], // b, bl
  [0xff000000, 0x54000000], // b.cond
  [0x7e000000, 0x34000000], // cbz, cbnz
  [0x7e000000, 0x36000000], // tbz, tbnz
  [0x3b000000, 0x18000000], // ldr of a literal
]

const isRelative = (instruction: number): boolean =>
  relative.some(([mask, value]) => (instruction & mask) >>> 0 === value)

const encodeInstructions = (...values: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(4 * values.length)
  values.forEach((value, at) => {
    bytes.writeUInt32LE(value, 4 * at)
  })
  return bytes
}
