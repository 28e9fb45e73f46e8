import { expect, test } from 'vitest'
import { listSources, replaceSources } from './sources.ts'

test.each([
  ['FROM node:26 AS build\nFROM scratch\nCOPY --from=BUILD / /\nCOPY --from=0 / /', ['node:26']],
  ['from --platform=$BUILDPLATFORM a\ncopy --chown=1 \\\n # why\n --from=b/c:1 / /', ['a', 'b/c:1']],
  ['FROM a\nRUN --mount=type=cache,target=/c --mount=type=bind,from=b,target=/b cp --from=x', ['a', 'b']],
  ['FROM a\nRUN --mount=from=b,target=/b true', ['a', 'b']],
  ['FROM a AS a\r\nFROM a', ['a']],
  ['ARG V=1 GIVEN=no\nARG B="base:$V"\nFROM $B\nARG V=2\nFROM x:$GIVEN-$V', ['base:1', 'x:yes-1']],
])('%j reads %j', (dockerfile, sources) => {
  expect(listSources(dockerfile, { GIVEN: 'yes' })).toEqual(sources)
})

test.each([
  'FROM a:$TARGETARCH',
  'FROM a\nADD https://example.test/a /',
  'FROM a\nARG URL\nADD $URL /',
  'FROM a\nADD git@example.test:a /',
  '# escape=`\nFROM a',
])('what %j reads is unknown', (dockerfile) => {
  expect(listSources(dockerfile, {})).toBeUndefined()
})

test('only the names of sources are replaced', () => {
  const text = (name) => `FROM ${name} AS x\n  COPY --from=${name} lib /lib\nRUN --mount=from=${name},target=/a lib\n`
  expect(replaceSources(text('lib'), {}, { lib: 'a/b:1' })).toBe(text('a/b:1'))
})

test.each(['lib:latest', 'docker.io/library/lib', '$BASE'])('%s means the context lib', (name) => {
  expect(replaceSources(`ARG BASE\nFROM ${name}`, { BASE: 'lib' }, { lib: 'a/b:1' })).toBe('ARG BASE\nFROM a/b:1')
})
