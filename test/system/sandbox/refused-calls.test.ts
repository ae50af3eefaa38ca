// Runs a cluster while the kernel refuses an optional system call, as a sandbox or a limited file system does.

import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { constants } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'

/** The names of the rules in refuse-calls.c. */
const CALLS = [
  'chmod',
  'link',
  'utimes',
  'statfs',
  'flock',
  'O_DIRECT',
  'sendfile',
  'mincore',
  'inotify',
  'priority',
  'affinity',
  'title',
  'socket-options',
  'interfaces'
]
const WORKLOAD = fileURLToPath(new URL('./main.js', import.meta.url))
const WORKLOAD_TIMEOUT_MS = 200_000

describe('a cluster in a sandbox', () => {
  const newDir = scratch('sandbox')

  function runWorkload(program: string, ...args: readonly string[]): Promise<unknown> {
    return promisify(execFile)(program, [...args, process.execPath, WORKLOAD, newDir()], {
      timeout: WORKLOAD_TIMEOUT_MS
    })
  }

  function refuse(test: Mocha.Context, errno: keyof typeof constants.errno, calls: readonly string[]) {
    if (process.platform !== 'linux' || spawnSync('cc', ['--version']).status !== 0) test.skip()
    const program = join(newDir(), 'refuse-calls')
    execFileSync('cc', ['-std=c23', '-o', program, repoPath('test/system/sandbox/refuse-calls.c')])
    return runWorkload(program, String(constants.errno[errno]), calls.join())
  }

  // Without direct I/O, a broker does not even try the calls for zero-copy reads, so they have tests of their own.
  for (const call of ['flock', 'sendfile', 'mincore', 'inotify']) {
    it(`works without ${call}`, function () {
      return refuse(this, 'EPERM', [call])
    })
  }

  for (const errno of ['EPERM', 'ENOSYS', 'EACCES'] as const) {
    it(`works if all optional calls fail with ${errno}`, function () {
      // The lock of a data directory is not optional. It needs either flock or link.
      return refuse(
        this,
        errno,
        CALLS.filter((call) => call !== 'flock')
      )
    })
  }

  it('works without /proc and /sys', function () {
    const hide = ['-rm', 'sh', '-c', 'mount -t tmpfs none /proc && mount -t tmpfs none /sys && exec "$@"', 'sh']
    if (spawnSync('unshare', [...hide, 'true']).status !== 0) this.skip()
    return runWorkload('unshare', ...hide)
  })
})
