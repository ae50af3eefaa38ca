// Installs what external programs need into .cache, with the package tool of their language. Each set of inputs has its
// own directory, so that changed inputs are installed anew.

import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { basename, join } from 'node:path'

import { repoPath } from '../support/paths.ts'
import { run, tailOf, versionOf, type Ended } from './external-program.ts'

const INSTALL_MS = 400_000
const PYTHON_MIN = 9

export type Installed = { readonly directory: string } | { readonly missing: string }

export interface Installation {
  /** Name of the directory in .cache. */
  readonly kind: string
  /** Files, relative to the root of the repository, that list what to install. */
  readonly inputs: readonly string[]
  /** Anything else that the result depends on, such as the version of a tool. */
  readonly salt?: string
  /** Installs into the directory. An exit code other than 0 means that it failed. */
  readonly fill: (directory: string) => Promise<Ended>
}

/** Returns the directory with the installation, or why it is missing. Installs only the first time. */
export async function installOnce({ kind, inputs, salt = '', fill }: Installation): Promise<Installed> {
  const hash = createHash('sha256').update(salt)
  for (const input of inputs) hash.update(readFileSync(repoPath(input)))
  const directory = repoPath('.cache', kind, hash.digest('hex').slice(0, 16))
  const complete = join(directory, 'complete')
  if (existsSync(complete)) return { directory }
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory, { recursive: true })
  const ended = await fill(directory)
  if (ended.code !== 0) return { missing: `${kind} did not get what ${inputs[0]} lists:\n${tailOf(ended)}` }
  writeFileSync(complete, '')
  return { directory }
}

function install(command: string, ...args: readonly string[]): Promise<Ended> {
  return run(command, args, { timeoutMs: INSTALL_MS })
}

/** A virtual environment with what a requirements file lists; `bin/python` runs it. */
export async function installPython(requirements: string): Promise<Installed> {
  const version = versionOf('python3', '--version')
  const minor = Number(/Python 3\.(\d+)/.exec(version ?? '')?.[1] ?? 0)
  if (version === undefined || minor < PYTHON_MIN) return { missing: `no python3 of 3.${PYTHON_MIN} or newer` }
  if (versionOf('python3', '-m', 'pip', '--version') === undefined) return { missing: 'python3 has no pip' }
  return installOnce({
    kind: 'python',
    inputs: [requirements],
    salt: version,
    fill: async (directory) => {
      const made = await install('python3', '-m', 'venv', directory)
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

/** The packages of a folder with a lock file, in `node_modules`. */
export function installNode(folder: string): Promise<Installed> {
  const inputs = ['package-lock.json', 'package.json'].map((name) => `${folder}/${name}`)
  return installOnce({
    kind: 'node',
    inputs,
    salt: process.version,
    fill: (directory) => {
      for (const input of inputs) copyFileSync(repoPath(input), join(directory, basename(input)))
      // npm refuses a prefix that leads through a symbolic link.
      return install('npm', 'ci', '--prefix', realpathSync(directory), '--no-audit', '--no-fund')
    }
  })
}

/** The program of a folder that is a Go module, as `program`. */
export function buildGo(folder: string): Promise<Installed> {
  const sources = readdirSync(repoPath(folder)).map((name) => `${folder}/${name}`)
  return compileGo(folder, ['build'], '.', [...sources, 'test/interop/clients/contract/contract.go'])
}

/** The tests of a package that the Go module in the folder uses, as `program`. */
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
  if (version === undefined) return { missing: 'no go on the PATH' }
  return installOnce({
    kind: 'go',
    inputs: [...inputs].sort(),
    salt: `${version}${command}`,
    fill: (directory) =>
      install('go', command!, '-C', repoPath(folder), ...flags, '-o', join(directory, 'program'), target)
  })
}
