// Compiles programs as their authors do: against the type declarations of this build, with `--strict`.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../support/paths.ts'

/** A directory from which `import 'weir'` finds this package, as from its own folder. */
export function packageScratch(): { readonly path: string; remove(): void } {
  // In `dist`, since `.cache` may be a link to a place outside of the package.
  const path = mkdtempSync(repoPath('dist/scratch-'))
  writeFileSync(
    join(path, 'tsconfig.json'),
    JSON.stringify({
      compilerOptions: {
        strict: true,
        target: 'es2023',
        lib: ['es2023', 'esnext.disposable'],
        module: 'nodenext',
        types: ['node'],
        skipLibCheck: true,
        rootDir: '.',
        outDir: 'out'
      }
    })
  )
  return {
    path,
    remove: () => {
      rmSync(path, { recursive: true, force: true })
    }
  }
}

export interface Complaint {
  readonly file: string
  /** From 1 on. */
  readonly line: number
  readonly message: string
}

/** What the compiler says; compiled files are in `directory`/out. */
export function compile(directory: string): Complaint[] {
  const { stdout } = spawnSync(
    process.execPath,
    [repoPath('node_modules/typescript/bin/tsc'), '-p', directory, '--pretty', 'false'],
    { encoding: 'utf8', cwd: directory }
  )
  const complaints: { file: string; line: number; message: string }[] = []
  for (const text of stdout.split('\n').filter((line) => line !== '')) {
    const [, file, line, message] = /^(.+)\((\d+),\d+\): error (.*)$/.exec(text) ?? []
    if (file !== undefined) complaints.push({ file, line: Number(line), message: message! })
    else if (complaints.length === 0) complaints.push({ file: '', line: 0, message: text })
    else complaints.at(-1)!.message += `\n${text}`
  }
  return complaints
}
