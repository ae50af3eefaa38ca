// Checks by reading that `make demo` and `make test` need nothing that macOS lacks.

import { expect } from 'chai'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

import { repoPath, sourceFiles } from './support/paths.ts'

/** The syntax and functions that GNU make gained after 3.81, the version of macOS. */
const NEWER_MAKE =
  /^\.(ONESHELL|SHELLFLAGS|RECIPEPREFIX|NOTINTERMEDIATE)\b|\.(WAIT|EXTRA_PREREQS|SHELLSTATUS)\b|\$\((file|guile|let|intcmp) |^[\w.-]+ *(!|::+)=|^[^\t#].*(&:|: *private )|^(undefine|load) |^define .*=/
/** The programs that the recipes may run. Before adding one, check that the BSD version has the options used. */
const PROGRAMS = ['node', 'node_modules/.bin/mocha', 'npm', 'touch']
const LINUX_ONLY =
  /['"`]\/(proc|sys|dev\/(full|shm))\b|'127\.(?!0\.0\.1\b)[\d.]+|(spawn|execFile)(Sync)?\('(?!(\/bin\/)?sh'|mkfifo')/
const SKIPS = /\.skip\(\)|\/host-features\.ts'/
/** These files use such a path or address only as data, or only in tests that `make test` omits. */
const HARMLESS = [
  'test/unit/broker/listener/kafka/endpoints.test.ts',
  'test/unit/broker/features/bucket/topic-access.test.ts',
  'test/unit/src/cli/completion.test.ts',
  'test/unit/src/cli/host-plan.test.ts',
  'test/unit/src/cli/process.test.ts',
  'test/unit/src/lib/os/other-platforms.test.ts'
]

const read = (file: string) => readFileSync(repoPath(file), 'utf8')

describe('portability to macOS', () => {
  it('has a Makefile for GNU make 3.81', () => {
    const lines = read('Makefile').split('\n')
    expect(lines.filter((line) => NEWER_MAKE.test(line))).to.deep.equal([])
  })

  it('runs only portable programs in `make demo` and `make test`', () => {
    const recipes = execFileSync('make', ['--dry-run', '--always-make', '--silent', 'demo', 'test'], {
      cwd: repoPath('.'),
      env: { PATH: process.env['PATH'] },
      encoding: 'utf8'
    })
    const commands = recipes.trim().split(/\s*[\n;|&]+\s*/)
    expect([...new Set(commands.map((command) => command.split(' ')[0]))]).to.have.members(PROGRAMS)
  })

  it('can skip the unit tests that need a path, an address or a program of Linux', () => {
    const files = sourceFiles().filter((file) => /^test\/(unit|tools\/demo)\//.test(file))
    const unguarded = files.filter((file) => LINUX_ONLY.test(read(file)) && !SKIPS.test(read(file)))
    expect(unguarded).to.have.members(HARMLESS)
  })

  it('has no source files whose names differ only in case', () => {
    const names = sourceFiles().map((file) => file.toLowerCase())
    expect(new Set(names).size).to.equal(names.length)
  })

  it('locks the binaries of all platforms, because `npm ci` installs no others', () => {
    type Lock = { packages: Record<string, { optionalDependencies?: object }> }
    const { packages } = JSON.parse(read('package-lock.json')) as Lock
    const locked = new Set(Object.keys(packages).map((path) => path.split('node_modules/').at(-1)))
    const optional = Object.values(packages).flatMap((entry) => Object.keys(entry.optionalDependencies ?? {}))
    expect(optional.filter((name) => !locked.has(name))).to.deep.equal([])
  })
})
