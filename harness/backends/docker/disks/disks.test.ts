import { describe, expect, it } from 'vitest'
import { parseRate } from './disks.ts'
import { matchFiles } from './files.ts'
import { chooseStorage, describeAgentStorage } from './storage.ts'

const files = ['b.log', 'a/b/c.db', 'a/.hidden', '.schism-ballast', 'B'].map((path) => ({
  path,
  bytes: 1,
}))
const paths = (glob: string) => matchFiles(files, glob).map(({ path }) => path)

describe('a glob', () => {
  it('for all files matches every file except those of schism, sorted by path', () => {
    expect(paths('**/*')).toEqual(['B', 'a/.hidden', 'a/b/c.db', 'b.log'])
  })
  it('is relative to the data folder', () => {
    expect(paths('*')).toEqual(['B', 'b.log'])
    expect(paths('a/**/*.db')).toEqual(['a/b/c.db'])
    expect(paths('/b.log')).toEqual([])
  })
  it('never matches the files of schism', () => {
    expect(paths('.schism-*')).toEqual([])
  })
})

describe('the kind of storage', () => {
  it('is chosen for the most demanding fault', () => {
    expect(chooseStorage({})).toBe('plain')
    expect(chooseStorage({ kill: ['processes'] })).toBe('plain')
    expect(chooseStorage({ bitflip: ['files', 'processes'] })).toBe('visible')
    expect(chooseStorage({ 'disk-slow': ['disk-rate'] })).toBe('visible')
    expect(chooseStorage({ bitflip: ['files'], 'disk-full': ['volume'] })).toBe('own')
  })
  it('gives the agent a Linux capability only if a fault needs it', () => {
    expect(describeAgentStorage('plain', new Map([['n1', 'v']]), {})).toEqual({ CapAdd: [] })
    expect(describeAgentStorage('visible', new Map(), {}).CapAdd).not.toContain('MKNOD')
  })
})

describe('the rate that dd prints', () => {
  it('is parsed as bytes per second', () => {
    expect(parseRate('131072 bytes (131 kB, 128 KiB) copied, 0.5 s, 262 kB/s\n')).toBe(262_144)
    expect(parseRate('8192 bytes (8.2 kB, 8.0 KiB) copied, 1e-3 s, 8 MB/s')).toBe(8_192_000)
  })
  it('is an error if dd failed', () => {
    expect(() => parseRate("dd: failed to open '/x': Input/output error")).toThrow(/^dd said: dd:/)
  })
})
