/** Lets a command of Maelstrom run unchanged: replaces its options by those of schism. */
import { UsageError } from '../errors.ts'

const option = (name: string) => (value: string) => [`--option=${name}=${value}`]
const renamed = (name: string) => (value: string) => [`--${name}=${value}`]

/** What `--NAME VALUE` becomes. */
const replacements: Readonly<
  Record<string, (value: string, words: readonly string[]) => readonly string[]>
> = {
  bin: renamed('program'),
  'node-count': renamed('nodes'),
  nemesis: renamed('faults'),
  'consistency-models': renamed('promise'),
  'test-count': renamed('runs'),
  availability: (value) => renamed('expect-availability')(value === 'total' ? '1' : value),
  latency: option('latency'),
  'latency-dist': option('latency-dist'),
  topology: option('topology'),
  'key-count': (value, words) => option(words.includes('kafka') ? 'partitions' : 'keys')(value),
  'max-txn-length': option('txn-length'),
  'max-writes-per-key': (value, words) =>
    words.includes('kafka') ? [] : option('writes-per-key')(value),
  'nemesis-interval': renamed('fault-interval'),
  concurrency: (value, words) => {
    const [, times] = /^(\d+)n$/.exec(value) ?? []
    const at = words.findIndex((word) => word === '--nodes' || word === '--node-count')
    return renamed('concurrency')(
      times === undefined ? value : String(Number(times) * (at < 0 ? 5 : Number(words[at + 1]))),
    )
  },
}

export const maelstromOptions = Object.keys(replacements)

/** schism always keeps these logs. */
const IGNORED = ['--log-stderr', '--log-net-send', '--log-net-recv']

/** Leaves a command without a program as it is. @throws UsageError */
export const replaceMaelstromOptions = (argv: readonly string[]): readonly string[] => {
  const words = argv.flatMap((word) => /^(--[\w-]+)=([^-].*)$/s.exec(word)?.slice(1) ?? word)
  if (!words.includes('--bin') && !words.includes('--program')) return argv
  const replaced: string[] = []
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!
    if (word === '--')
      throw new UsageError("--: give the program's arguments with it: --program './node ARGUMENT'")
    if (word.startsWith('--') && Object.hasOwn(replacements, word.slice(2))) {
      const value = words[++at]
      if (value === undefined || value.startsWith('--'))
        throw new UsageError(`${word}: expected a value`)
      replaced.push(...replacements[word.slice(2)]!(value, words))
    } else if (!IGNORED.includes(word)) replaced.push(word)
  }
  return replaced
}
