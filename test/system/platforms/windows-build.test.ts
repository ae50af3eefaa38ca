// Tests that the sources build and install without a Unix shell or Unix tools.

import { expect } from 'chai'
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { repoRoot } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { pathOf, requirePrograms } from '../deploy/programs.ts'
import { Project } from './project.ts'
import { FOR_WINDOWS, Wine } from './wine/wine.ts'

const LINKER = 'x86_64-w64-mingw32-ld'
const BUILD_TIMEOUT_MS = 900_000

/** Commits this checkout's files, including uncommitted changes, to a new repository in `dir`. */
async function snapshot(dir: string): Promise<string> {
  const git = (...args: readonly string[]) => new Project(repoRoot).run('git', [`--git-dir=${dir}`, ...args])
  await git('init', '--quiet', '--bare')
  await git('--work-tree=.', 'add', '--all')
  await git('--work-tree=.', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '-qm', 'Snapshot')
  return dir
}

/** The build tools are written in Go and Rust, whose runtimes import one function from a library that Wine 8 lacks. */
async function addRandomLibrary(wine: Wine): Promise<void> {
  wine.project.write({ 'random.def': 'LIBRARY bcryptprimitives\nEXPORTS\nProcessPrng=advapi32.SystemFunction036\n' })
  const library = wine.onDrive('windows/system32/bcryptprimitives.dll')
  await wine.project.run(LINKER, ['--shared', '--entry=0', '-o', library, 'random.def'])
}

function scriptsIn(dist: string): Map<string, string> {
  const names = readdirSync(dist, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.js'))
  return new Map(names.map((name) => [name, readFileSync(join(dist, name), 'utf8')]))
}

describe('building without a Unix shell @slow', function () {
  this.timeout(BUILD_TIMEOUT_MS)
  const newDirectory = scratch('windows-build')
  let wine: Wine | undefined
  after(() => wine?.close())

  it('packs the same scripts under Wine as on this machine, from a clone with the defaults of Windows', async function () {
    requirePrograms(this, 'wine', 'wineserver', LINKER)
    wine = new Wine(newDirectory())
    await wine.install()
    await addRandomLibrary(wine)
    const clone = new Project(wine.onDrive('My Projects', 'weir'))
    await wine.project.run('git', [
      'clone',
      '-q',
      '-c',
      'core.autocrlf=true',
      await snapshot(newDirectory()),
      clone.dir
    ])
    await clone.run('npm', ['ci', '--no-audit', '--no-fund', '--prefer-offline', ...FOR_WINDOWS])
    const options = { cwd: clone.dir, timeoutMs: BUILD_TIMEOUT_MS }
    await wine.run([wine.npm, 'run', 'build', '--no-update-notifier'], options)
    await wine.run([wine.npm, 'pack', '--loglevel=error', '--no-update-notifier'], options)
    await clone.run('tar', ['-xzf', readdirSync(clone.dir).find((name) => name.endsWith('.tgz'))!])
    const built = scriptsIn(clone.path('package/dist'))
    const expected = scriptsIn(wine.project.path('node_modules/weir/dist'))
    const names = new Set([...built.keys(), ...expected.keys()])
    expect([...names].filter((name) => built.get(name) !== expected.get(name))).to.deep.equal([])
  })

  it('installs from a Git URL with only node, npm and git on the PATH', async function () {
    requirePrograms(this, 'git')
    const project = new Project(newDirectory())
    project.write({ 'package.json': '{}\n' })
    mkdirSync(project.path('bin'))
    for (const program of ['node', 'npm']) symlinkSync(pathOf(program)!, project.path('bin', program))
    // Git keeps the tools that it needs itself, as Git for Windows does.
    const git = `#!/bin/sh\nPATH='${process.env['PATH']}' exec git "$@"\n`
    writeFileSync(project.path('bin/git'), git, { mode: 0o755 })
    // npm needs a shell for scripts. Here it can run only its built-in commands.
    const env = { PATH: project.path('bin'), npm_config_script_shell: pathOf('sh')! }
    const url = `git+${pathToFileURL(await snapshot(newDirectory())).href}`
    await project.run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', url], {
      env,
      timeoutMs: BUILD_TIMEOUT_MS
    })
    const { stdout } = await project.run(project.path('node_modules/.bin/weir'), ['--version'], { env })
    expect(stdout).to.match(/^\d+\.\d+\.\d+\n$/)
  })
})
