// Path helpers for tests: repository files, compiled output and temporary directories.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { repoPath } from '../../src/tools/paths.ts'

export { builtPath, repoPath, repoRoot } from '../../src/tools/paths.ts'

/**
 * Returns the project's TypeScript files, except generated code, fixtures and interop clients, as sorted paths relative
 * to the repository root. The separator is always `/`.
 */
export function sourceFiles(): string[] {
  const notOurs = /^(src\/lib\/rpc\/generated|test\/fixtures|test\/system\/interop\/clients)\//
  return ['src', 'controller', 'broker', 'test']
    .flatMap((room) =>
      readdirSync(repoPath(room), { recursive: true, encoding: 'utf8' }).map(
        (name) => `${room}/${name.replaceAll('\\', '/')}`
      )
    )
    .filter((file) => /\.tsx?$/.test(file) && !notOurs.test(file))
    .sort()
}

/** Creates an empty temporary directory. Call `remove` in an `after` hook. */
export function makeTempDir(name: string): { readonly path: string; remove(): void } {
  const path = mkdtempSync(join(tmpdir(), `weir-${name}-`))
  return {
    path,
    remove: () => {
      rmSync(path, { recursive: true, force: true })
    }
  }
}
