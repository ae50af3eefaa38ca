// Builds an earlier release from the Git history into .cache, so that its nodes can run beside the current ones.

import { spawnSync } from 'node:child_process'
import { realpathSync } from 'node:fs'

import { run } from '../../interop/external-program.ts'
import { INSTALL_MS, installOnce, type Installed } from '../../interop/installed.ts'
import { repoPath } from '../../../support/paths.ts'

export interface EarlierRelease {
  readonly name: string
  readonly commit: string
  /** The version that its nodes report. */
  readonly version: string
  readonly featureLevel: number
}

/** The releases from which a rolling upgrade is supported, oldest first. */
export const EARLIER_RELEASES: readonly EarlierRelease[] = [
  { name: '0.2', commit: '4932578', version: '', featureLevel: 1 },
  { name: '0.3', commit: '7fd74f0', version: '0.3.0', featureLevel: 2 },
  { name: '0.4', commit: 'e707551', version: '0.4.0', featureLevel: 3 },
  { name: '0.5', commit: 'b2cbf26', version: '0.5.0', featureLevel: 4 }
]

const BUILD = `git -C "$1" archive "$3" | tar -x -C "$2" && cd "$2" &&
  npm ci --ignore-scripts --no-audit --no-fund && touch node_modules/.package-lock.json && make build`

/** Returns the directory of the built release, or `missing` in a checkout without history. Rejects if the build fails. */
export async function buildEarlierRelease({ commit }: EarlierRelease): Promise<Installed> {
  if (spawnSync('git', ['-C', repoPath('.'), 'cat-file', '-e', `${commit}^{commit}`]).status !== 0) {
    return { missing: `the Git history does not contain commit ${commit}` }
  }
  const built = await installOnce({
    kind: 'release',
    inputs: [],
    salt: commit,
    // npm rejects a path that contains a symbolic link.
    fill: (directory) =>
      run('sh', ['-c', BUILD, 'sh', repoPath('.'), realpathSync(directory), commit], { timeoutMs: INSTALL_MS })
  })
  if ('missing' in built) throw new Error(built.missing)
  return built
}
