// Builds the previous release from the Git history into .cache, so that its nodes can run beside the current ones.

import { spawnSync } from 'node:child_process'
import { realpathSync } from 'node:fs'

import { run } from '../../interop/external-program.ts'
import { installOnce, type Installed } from '../../interop/installed.ts'
import { repoPath } from '../../support/paths.ts'

/** Release 0.2. */
const COMMIT = '4932578'
const BUILD_MS = 280_000
const BUILD = `git -C "$1" archive ${COMMIT} | tar -x -C "$2" && cd "$2" &&
  npm ci --ignore-scripts --no-audit --no-fund && touch node_modules/.package-lock.json && make build`

/** Returns the directory of the built release, or `missing` in a checkout without history. Rejects if the build fails. */
export async function buildEarlierRelease(): Promise<Installed> {
  if (spawnSync('git', ['-C', repoPath('.'), 'cat-file', '-e', `${COMMIT}^{commit}`]).status !== 0) {
    return { missing: `the Git history does not contain commit ${COMMIT}` }
  }
  const built = await installOnce({
    kind: 'release',
    inputs: [],
    salt: COMMIT,
    // npm rejects a path that contains a symbolic link.
    fill: (directory) => run('sh', ['-c', BUILD, 'sh', repoPath('.'), realpathSync(directory)], { timeoutMs: BUILD_MS })
  })
  if ('missing' in built) throw new Error(built.missing)
  return built
}
