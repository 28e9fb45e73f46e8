/**
 * Installs pinned packages beside a program in `corpus/benchmark/services/src/`, with the ordinary client of each
 * language, and compiles the program.
 */
import { copyFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { execa } from 'execa'

/** @param cwd the temporary copy of `src/` @param program the name of the program's file, without its extension */
export type Installer = (
  cwd: string,
  program: string,
  packages: readonly (readonly [name: string, version: string])[],
) => Promise<void>

const execute = (cwd: string, words: string, env = {}) => {
  const [file, ...argv] = words.split(' ')
  return execa(file!, argv, { cwd, env })
}

export const npm: Installer = async (cwd, _, packages) => {
  const dependencies = Object.fromEntries(packages)
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ private: true, type: 'module', dependencies }))
  await execute(cwd, 'npm install --ignore-scripts --omit=optional --prefer-offline --no-audit')
}

/** The image has the Python of Debian 12, like the host. */
export const pip: Installer = async (cwd, _, packages) => {
  const pins = packages.map((pin) => pin.join('==')).join(' ')
  await execute(cwd, `python3 -m pip --python /usr/bin/python3 install --only-binary :all: --target . ${pins}`)
}

export const go: Installer = async (cwd, program, packages) => {
  await execute(cwd, 'go mod init notes')
  await execute(cwd, `go get ${packages.map((pin) => pin.join('@v')).join(' ')}`)
  await execute(cwd, `go build -mod=mod -trimpath -o server ${program}.go notes.go`, { CGO_ENABLED: '0' })
}

/** The program is built without debug assertions, like a release, but also without optimizations, which take long. */
export const cargo =
  (features: Readonly<Record<string, readonly string[]>> = {}): Installer =>
  async (cwd, program, packages) => {
    const name = basename(dirname(cwd))
    const pins = packages.map(
      ([crate, version]) =>
        `${crate} = { version = "=${version}", default-features = ${!features[crate]}, ` +
        `features = ${JSON.stringify(features[crate] ?? [])} }`,
    )
    const manifest = [
      `package = { name = "${name}", edition = "2024" }`,
      `bin = [{ name = "${name}", path = "${program}.rs" }]`,
      'profile.release.opt-level = 0',
      '[dependencies]',
      ...pins,
    ]
    writeFileSync(join(cwd, 'Cargo.toml'), manifest.join('\n'))
    // Both versions share the crates that they have in common, outside the folder that each node gets.
    const target = process.env.CARGO_TARGET_DIR ?? join(cwd, '../../cargo')
    await execute(cwd, 'cargo build --release', { CARGO_TARGET_DIR: target })
    copyFileSync(join(target, 'release', name), join(cwd, 'server'))
  }

/** A package is `GROUP:ARTIFACT`. The image has no Java, so the program gets a runtime from the host's JDK. */
export const maven: Installer = async (cwd, program, packages) => {
  const name = (pin: readonly string[]) => {
    const [group, artifact, version] = pin.join(':').split(':')
    return `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`
  }
  const dependencies = packages.map((pin) => `<dependency>${name(pin)}</dependency>`).join('')
  const project = `<modelVersion>4.0.0</modelVersion>${name(['notes', program, '1'])}`
  writeFileSync(join(cwd, 'pom.xml'), `<project>${project}<dependencies>${dependencies}</dependencies></project>`)
  await execute(cwd, 'mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=lib')
  await execute(cwd, `javac -cp lib/* -d classes ${program}.java notes.java`)
  const modules = 'jdk.httpserver,jdk.unsupported,java.logging,java.management'
  await execute(cwd, `jlink --add-modules ${modules} --generate-cds-archive --output java`)
}
