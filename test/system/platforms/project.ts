// Installs the packed tarballs in temporary projects, as a user would, and runs programs there.

import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'

import { lazy } from '../../../src/lib/base/lazy.ts'
import { makeTempDir, repoPath } from '../../support/paths.ts'
import { PROCESS_TIMEOUT_MS } from '../../support/timeouts.ts'

export interface RunOptions {
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>
  readonly input?: string
  readonly timeoutMs?: number
}

export interface Output {
  readonly stdout: string
  readonly stderr: string
}

export class Project {
  readonly dir: string

  constructor(dir: string) {
    this.dir = dir
  }

  path(...parts: readonly string[]): string {
    return join(this.dir, ...parts)
  }

  /** Writes files, whose names are relative to the project. */
  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(this.path(name)), { recursive: true })
      writeFileSync(this.path(name), text)
    }
  }

  /** Runs a program in the project. Rejects, with all of its output, unless the exit code is 0. */
  async run(program: string, args: readonly string[], options: RunOptions = {}): Promise<Output> {
    const running = promisify(execFile)(program, args, {
      cwd: this.dir,
      env: { ...process.env, ...options.env },
      timeout: options.timeoutMs ?? PROCESS_TIMEOUT_MS,
      killSignal: 'SIGKILL',
      maxBuffer: 64 * 1024 * 1024
    })
    running.child.stdin!.on('error', () => {
      /* The exit code reports a program that does not read its input. */
    })
    running.child.stdin!.end(options.input)
    try {
      return await running
    } catch (error) {
      const { stdout, stderr, code, signal } = error as Record<string, string>
      throw new Error(`${program} ${args.join(' ')} failed (${code ?? signal}):\n${stdout}${stderr}`, { cause: error })
    }
  }
}

/** The directory in TARBALLS, which can hold the tarballs of another commit. By default, this checkout is packed. */
const tarballDirectory = lazy(async () => {
  const given = process.env['TARBALLS']
  if (given) return resolve(given)
  const dir = makeTempDir('tarballs')
  process.once('exit', () => {
    dir.remove()
  })
  await new Project(repoPath('.')).run('make', ['--silent', 'pack', `TO=${dir.path}`])
  return dir.path
})

export async function tarballOf(name: 'weir' | 'weir-client'): Promise<string> {
  const { version } = JSON.parse(readFileSync(repoPath('package.json'), 'utf8')) as { version: string }
  return join(await tarballDirectory(), `${name}-${version}.tgz`)
}

/** Installs a tarball in the empty directory `dir`. `npmArgs` are further packages and options for `npm install`. */
export async function installProject(
  dir: string,
  npmArgs: readonly string[] = [],
  name: 'weir' | 'weir-client' = 'weir'
): Promise<Project> {
  const project = new Project(dir)
  project.write({ 'package.json': '{ "name": "user", "private": true }\n' })
  await project.run('npm', [
    'install',
    '--no-audit',
    '--no-fund',
    '--prefer-offline',
    // Shows where the time went, if the installation is killed.
    '--loglevel=http',
    await tarballOf(name),
    ...npmArgs
  ])
  return project
}
