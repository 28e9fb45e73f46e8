/**
 * Assembles the sources in `asm/`. `scripts/build/shims.ts` generates the machine code with this, and a container test
 * checks with it that the generated code still matches the sources.
 */
import type { Shim } from '../shims.ts'

export const shimSources = {
  x64: { file: 'x86-64.s', tools: 'x86_64-linux-gnu-' },
  arm64: { file: 'arm64.s', tools: 'aarch64-linux-gnu-' },
} as const

/** A shell command that assembles a file and prints the input for `parseShim`. */
export const assembleCommand = (file: string, tools: string): string =>
  [
    'set -e; out=$(mktemp -d)',
    `${tools}as -o $out/o ${file}`,
    `${tools}objcopy -O binary -j .text $out/o $out/code`,
    `${tools}nm $out/o`,
    `echo code; perl -0777 -ne 'print unpack("H*", $_)' $out/code; rm -r $out`,
  ].join('; ')

/** Parses the output of `assembleCommand`. @throws Error if it contains no code */
export const parseShim = (printed: string): Shim => {
  const [symbols = '', code = ''] = printed.split('code\n')
  if (!/^([0-9a-f]{2})+$/.test(code.trim())) throw new Error(`not assembled: ${printed}`)
  const labels = [...symbols.matchAll(/^([0-9a-f]+) t (\w+)$/gm)].map(
    ([, offset = '', name = '']) => [name, Number.parseInt(offset, 16)] as const,
  )
  return { code: code.trim(), labels: Object.fromEntries(labels.toSorted(([, a], [, b]) => a - b)) }
}
