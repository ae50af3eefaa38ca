// Where tests find things: files of the repository, compiled output, directories to throw away.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { repoPath } from '../../src/tools/paths.ts'

export { builtPath, repoPath, repoRoot } from '../../src/tools/paths.ts'

/** Every TypeScript file we write (not what is generated), as sorted paths from the root, with `/`. */
export function sourceFiles(): string[] {
  const notOurs = /^(src\/rpc\/generated|test\/fixtures|test\/interop\/clients)\//
  return ['src', 'controller', 'broker', 'test']
    .flatMap((room) =>
      readdirSync(repoPath(room), { recursive: true, encoding: 'utf8' }).map(
        (name) => `${room}/${name.replaceAll('\\', '/')}`
      )
    )
    .filter((file) => file.endsWith('.ts') && !notOurs.test(file))
    .sort()
}

/** An empty directory under the system's temporary one. `remove` it in an `after` hook. */
export function makeTempDir(name: string): { readonly path: string; remove(): void } {
  const path = mkdtempSync(join(tmpdir(), `weir-${name}-`))
  return {
    path,
    remove: () => {
      rmSync(path, { recursive: true, force: true })
    }
  }
}
