// Installs the dependencies of external programs into .cache, using each language's package manager. Each set of inputs
// has its own directory, so changing an input triggers a fresh installation.

import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { repoPath } from '../../support/paths.ts'
import { run, tailOf, versionOf, type ProgramResult } from './external-program.ts'

export const INSTALL_MS = 400_000
const LOCK_POLL_MS = 200
const PYTHON_MIN = '3.15'

export type Installed = { readonly directory: string } | { readonly missing: string }

export interface Installation {
  /** The name of the directory in .cache. */
  readonly kind: string
  /** Files, relative to the root of the repository, that list what to install. */
  readonly inputs: readonly string[]
  /** Extra text for the cache key, such as the version of a tool that affects the installation. */
  readonly salt?: string
  /** Installs the software into `directory`. A nonzero exit code indicates failure. */
  readonly fill: (directory: string) => Promise<ProgramResult>
}

/**
 * Runs an installation, unless its result is already cached. Returns the installation directory, or the reason why the
 * installation failed.
 */
export async function installOnce({ kind, inputs, salt = '', fill }: Installation): Promise<Installed> {
  const hash = createHash('sha256').update(salt)
  for (const input of inputs) hash.update(readFileSync(repoPath(input)))
  const directory = repoPath('.cache', kind, hash.digest('hex').slice(0, 16))
  const complete = join(directory, 'complete')
  if (existsSync(complete)) return { directory }
  const lock = `${directory}.lock`
  await acquire(lock)
  try {
    if (existsSync(complete)) return { directory }
    rmSync(directory, { recursive: true, force: true })
    mkdirSync(directory)
    const result = await fill(directory)
    if (result.code !== 0)
      return { missing: `${kind} installation from ${inputs[0] ?? salt} failed:\n${tailOf(result)}` }
    writeFileSync(complete, '')
    return { directory }
  } finally {
    rmSync(lock, { recursive: true, force: true })
  }
}

/** Test files run in parallel, and may need the same installation. A lock expires with the installation's timeout. */
async function acquire(lock: string): Promise<void> {
  mkdirSync(dirname(lock), { recursive: true })
  while (mkdirSync(lock, { recursive: true }) === undefined) {
    const ageMs = Date.now() - (statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Infinity)
    if (ageMs > INSTALL_MS) rmSync(lock, { recursive: true, force: true })
    await sleep(LOCK_POLL_MS)
  }
}

function install(command: string, ...args: readonly string[]): Promise<ProgramResult> {
  return run(command, args, { timeoutMs: INSTALL_MS })
}

/**
 * Creates a Python virtual environment from a requirements file. Its interpreter is `bin/python`. A `.python-version`
 * file beside the requirements selects an older Python, for packages that have no build for the current one.
 */
export async function installPython(requirements: string): Promise<Installed> {
  const versionFile = repoPath(dirname(requirements), '.python-version')
  const pinned = existsSync(versionFile) ? readFileSync(versionFile, 'utf8').trim() : undefined
  const python = `python${pinned ?? 3}`
  const version = versionOf(python, '--version')
  if (version === undefined) return { missing: `${python} not found on the PATH` }
  if (pinned === undefined && version.localeCompare(`Python ${PYTHON_MIN}`, 'en', { numeric: true }) < 0)
    return { missing: `Python ${PYTHON_MIN} or newer is required` }
  if (versionOf(python, '-m', 'pip', '--version') === undefined)
    return { missing: `pip is not installed for ${python}` }
  return installOnce({
    kind: 'python',
    inputs: [requirements],
    salt: version,
    fill: async (directory) => {
      const made = await install(python, '-m', 'venv', directory)
      return made.code !== 0
        ? made
        : install(
            join(directory, 'bin', 'python'),
            '-m',
            'pip',
            'install',
            '--quiet',
            '--requirement',
            repoPath(requirements)
          )
    }
  })
}

/**
 * Installs the packages listed in the lock file of `folder`. They go to `node_modules` in the installation directory.
 */
export function installNode(folder: string): Promise<Installed> {
  const inputs = ['package-lock.json', 'package.json'].map((name) => `${folder}/${name}`)
  return installOnce({
    kind: 'node',
    inputs,
    salt: process.version,
    fill: (directory) => {
      for (const input of inputs) copyFileSync(repoPath(input), join(directory, basename(input)))
      // npm rejects a prefix path that contains a symbolic link.
      return install('npm', 'ci', '--prefix', realpathSync(directory), '--no-audit', '--no-fund')
    }
  })
}

/** Builds the Go module in `folder` into an executable named `program`. */
export function buildGo(folder: string): Promise<Installed> {
  const sources = readdirSync(repoPath(folder)).map((name) => `${folder}/${name}`)
  return compileGo(folder, ['build'], '.', [...sources, 'test/system/interop/clients/contract/contract.go'])
}

/**
 * Builds a test executable named `program` for the Go package `name`. The module in `folder` must depend on that
 * package.
 */
export function buildGoTests(folder: string, name: string): Promise<Installed> {
  return compileGo(folder, ['test', '-c'], name, [`${folder}/go.mod`, `${folder}/go.sum`])
}

async function compileGo(
  folder: string,
  [command, ...flags]: readonly string[],
  target: string,
  inputs: readonly string[]
): Promise<Installed> {
  const version = versionOf('go', 'version')
  if (version === undefined) return { missing: 'go not found on the PATH' }
  return installOnce({
    kind: 'go',
    inputs: [...inputs].sort(),
    salt: `${version}${command}`,
    fill: (directory) =>
      install('go', command!, '-C', repoPath(folder), ...flags, '-o', join(directory, 'program'), target)
  })
}
