// Tests file locks within one process, between processes, and after the holder has died.

import { expect } from 'chai'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'

import { lockPath, type LockScheme } from '../../../../../src/lib/os/file-lock.ts'
import { nodeDisk } from '../../../../../src/lib/os/node-disk.ts'
import { DiskError } from '../../../../../src/lib/ports.ts'
import { failureOf } from '../../../../support/failures.ts'
import { scratch } from '../../../../support/scratch.ts'

const LOCK_MODULE = new URL('../../../../../src/lib/os/file-lock.js', import.meta.url).href

/** Starts a process that holds the lock on `path` until it is killed. */
async function startHolder(path: string, scheme: LockScheme): Promise<ChildProcess> {
  const script = `const { lockPath } = await import(${JSON.stringify(LOCK_MODULE)})
    await lockPath(${JSON.stringify(path)}, ${JSON.stringify(scheme)})
    console.log('held')
    setInterval(() => {}, 60_000)`
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
  await Promise.race([
    once(child.stdout, 'data'),
    once(child, 'exit').then(() => {
      throw new Error('the child process failed to acquire the lock')
    })
  ])
  return child
}

async function kill(child: ChildProcess): Promise<void> {
  child.kill('SIGKILL')
  await once(child, 'exit')
}

const hasFlock = (process.env['PATH'] ?? '').split(':').some((dir) => existsSync(`${dir}/flock`))

for (const scheme of ['kernel', 'file'] as const) {
  describe(`lockPath, ${scheme} scheme`, () => {
    const newDir = scratch('lock')
    before(function () {
      if (scheme === 'kernel' && !hasFlock) this.skip()
    })

    it('rejects a second acquisition in the same process until released', async () => {
      const path = `${newDir()}/lock`
      const lock = await lockPath(path, scheme)
      const rejection = await failureOf(lockPath(`${path}/../lock`, scheme))
      expect(rejection).to.be.instanceOf(DiskError)
      expect(rejection).to.include({ code: 'EBUSY' })
      await lock.release()
      const next = await lockPath(path, scheme)
      // Releasing the first lock again must not release the second holder's lock.
      await lock.release()
      expect(await failureOf(lockPath(path, scheme))).to.include({ code: 'EBUSY', path })
      await next.release()
    })

    it('grants the lock to exactly one of several concurrent callers', async () => {
      const path = `${newDir()}/lock`
      const outcomes = await Promise.allSettled(Array.from({ length: 5 }, () => lockPath(path, scheme)))
      const acquired = outcomes.filter((outcome) => outcome.status === 'fulfilled')
      expect(acquired.length).to.equal(1)
      await acquired[0]!.value.release()
    })

    it('reports the process that holds the lock, and succeeds after that process is killed', async () => {
      const path = `${newDir()}/lock`
      const other = await startHolder(path, scheme)
      try {
        const rejection = (await failureOf(lockPath(path, scheme))) as DiskError
        expect(rejection).to.include({ code: 'EBUSY', path })
        expect(rejection.message).to.include(`process ${other.pid}`)
      } finally {
        await kill(other)
      }
      await (await lockPath(path, scheme)).release()
    })

    it('fails if the directory does not exist', async () => {
      expect(await failureOf(lockPath(`${newDir()}/missing/lock`, scheme))).to.include({ code: 'ENOENT' })
    })

    it('leaves no files other than the lock file', async () => {
      const dir = newDir()
      const lock = await lockPath(`${dir}/lock`, scheme)
      expect(readdirSync(dir)).to.deep.equal(['lock'])
      await lock.release()
      expect(readdirSync(dir)).to.deep.equal(scheme === 'kernel' ? ['lock'] : [])
    })
  })
}

describe('lockPath, file scheme', () => {
  const newDir = scratch('lock')
  it('takes over a lock whose pid has been reused by another process', async function () {
    if (!existsSync('/proc/self/stat')) this.skip()
    const path = `${newDir()}/lock`
    const other = await startHolder(`${path}-of-another`, 'file')
    try {
      writeFileSync(path, `${other.pid} another-boot/1\n`)
      await (await lockPath(path, 'file')).release()
      writeFileSync(path, readFileSync(`${path}-of-another`))
      expect(await failureOf(lockPath(path, 'file'))).to.include({ code: 'EBUSY' })
    } finally {
      await kill(other)
    }
  })

  for (const left of ['', 'garbage', `${process.pid} another-boot/1\n`]) {
    it(`takes over a file containing ${JSON.stringify(left.replace(String(process.pid), 'our own id'))}`, async () => {
      const path = `${newDir()}/lock`
      writeFileSync(path, left)
      const lock = await lockPath(path, 'file')
      expect(readFileSync(path, 'utf8')).to.match(new RegExp(`^${process.pid} `))
      await lock.release()
    })
  }
})

describe('nodeDisk().lock', () => {
  const newDir = scratch('lock')
  it('acquires an exclusive lock', async () => {
    const path = `${newDir()}/lock`
    const lock = await nodeDisk().lock(path)
    expect(await failureOf(nodeDisk().lock(path))).to.include({ code: 'EBUSY', path })
    await lock.release()
    await (await nodeDisk().lock(path)).release()
  })
})
