import { describe, expect, test } from 'vitest'
import { translateDockerfile, withoutSyntaxLine } from './dialect.ts'

describe('translating a Dockerfile for an old builder', () => {
  test('turns RUN here-documents into commands for the current SHELL', () => {
    const { text } = translateDockerfile(`FROM x
RUN --mount=type=cache,target=/c <<EOF
set -e
echo "$A" \\
  b
EOF
SHELL ["/bin/bash", "-c"]
RUN cat <<-'END' > /f && cat <<B > /g
\tone
\tEND
two
B
USER x`)
    expect(text.split('\n')).toEqual([
      'FROM x',
      `RUN --mount=type=cache,target=/c ${JSON.stringify(['/bin/sh', '-c', 'set -e\necho "$A" \\\n  b\n'])}`,
      'SHELL ["/bin/bash", "-c"]',
      `RUN ${JSON.stringify(['/bin/bash', '-c', "cat <<-'END' > /f && cat <<B > /g\none\nEND\ntwo\nB"])}`,
      'USER x',
    ])
  })

  test('removes the syntax line from a file with CRLF line endings', () => {
    expect(withoutSyntaxLine('# escape=`\r\n# syntax=a\r\nFROM a\r\n')).toBe('# escape=`\r\nFROM a\r\n')
  })

  test('turns COPY here-documents into files, and drops --link', () => {
    const { text, files } = translateDockerfile(
      'COPY --link --chmod=644 <<one.txt <<"two.txt" /to/\n1\none.txt\n$2\ntwo.txt\nADD --link a b',
    )
    expect(text).toBe('COPY --from=schism-here-documents --chmod=644 1/one.txt 2/two.txt /to/\nADD a b')
    expect(files).toEqual({ '1/one.txt': '1\n', '2/two.txt': '$2\n' })
  })

  test.each([
    ['COPY <<EOF /a\n$HOME\nEOF', /EOF has variables/],
    ['RUN <<EOF\n#!/usr/bin/python3\nEOF', /begins with #!/],
    ['RUN <<EOF\ntrue', /EOF does not end/],
  ])('rejects the untranslatable instruction %j', (text, message) => {
    expect(() => translateDockerfile(text)).toThrow(message)
  })

  test('leaves continued lines, comments and other instructions as they are', () => {
    const text = '# a\nFROM x AS y\nRUN a \\\n# b\n  && c <b\nCOPY --from=y a b\n\nCMD ["x"]\n'
    expect(translateDockerfile(text).text).toBe(text)
  })

  test('removes the syntax line only from the leading directives', () => {
    expect(withoutSyntaxLine('# syntax=docker/dockerfile:1\nFROM x')).toBe('FROM x')
    expect(withoutSyntaxLine('# escape=`\n#syntax = a\nFROM x')).toBe('# escape=`\nFROM x')
    expect(withoutSyntaxLine('FROM x\n# syntax=a\n')).toBe('FROM x\n# syntax=a\n')
  })
})
