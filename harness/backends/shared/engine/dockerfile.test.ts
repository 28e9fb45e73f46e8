import { describe, expect, it } from 'vitest'
import { UsageError } from '../../../base/errors.ts'
import { computeImageTag, listBaseReleases, renderDockerfile } from './dockerfile.ts'

describe('renderDockerfile', () => {
  it('renders the same Dockerfile for any order of the packages', () => {
    const dockerfile = renderDockerfile({ packages: ['b-server', 'a-client=1:2.3-4~x'] })
    expect(dockerfile).toMatch(/^FROM schism\/base:bookworm\nRUN /)
    expect(dockerfile).toContain('--no-install-recommends a-client=1:2.3-4~x b-server &&')
    expect(renderDockerfile({ packages: ['a-client=1:2.3-4~x', 'b-server'] })).toBe(dockerfile)
  })
  it('rejects invalid package names and an empty list', () => {
    for (const name of ['a; rm -rf /', '$(x)', '-o', ''])
      expect(() => renderDockerfile({ packages: [name] })).toThrow(UsageError)
    expect(() => renderDockerfile({ packages: [] })).toThrow('an empty list')
  })
})

describe('computeImageTag', () => {
  it('changes with the text and with the base, and not otherwise', () => {
    const tag = computeImageTag('toy', 'FROM x', 'sha256:1')
    expect(tag).toMatch(/^schism\/toy:[0-9a-f]{12}$/)
    expect(computeImageTag('toy', 'FROM x', 'sha256:1')).toBe(tag)
    expect(computeImageTag('toy', 'FROM y', 'sha256:1')).not.toBe(tag)
    expect(computeImageTag('toy', 'FROM x', 'sha256:2')).not.toBe(tag)
  })
})

it('finds the base images of all stages of a Dockerfile', () => {
  const lines = [
    '# FROM schism/base:bullseye',
    'from --platform=linux/amd64 schism/base:trixie AS build',
    'FROM schism/base:sid',
  ]
  expect(listBaseReleases(lines.join('\n'))).toEqual(['trixie', 'sid'])
})
