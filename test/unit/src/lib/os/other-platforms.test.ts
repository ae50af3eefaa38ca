// Tests the behavior on Windows, macOS and Docker Desktop by faking the platform name, system calls and commands.

import { expect } from 'chai'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { scratch } from '../../../../support/scratch.ts'
import { PROCESS_TIMEOUT_MS } from '../../../../support/timeouts.ts'

const osModule = (name: string) => new URL(`../../../../../src/lib/os/${name}.js`, import.meta.url).href
const systemError = (code: string) => `Object.assign(new Error('${code}'), { code: '${code}', syscall: 'fake' })`
const WITHOUT_PROC = `const { readFileSync } = fs
  fs.readFileSync = (path, ...rest) => readFileSync(String(path).startsWith('/proc/') ? dir + path : path, ...rest)`
const FAILING_FSYNC = `fs.fsync = (fd, done) => {
  done(Object.assign(new Error('EPERM: operation not permitted, fsync'), { code: 'EPERM', syscall: 'fsync' })) }`

interface FakePlatform {
  readonly name: string
  /** JavaScript statements that patch `fs`. */
  readonly patch: string
  /** The only commands available on the fake platform. Maps each command name to a shell script. */
  readonly commands?: Readonly<Record<string, string>>
}

describe('faked platforms @slow', () => {
  const newDir = scratch('platforms')

  /**
   * Evaluates `expression`, which may use `disk` and `dir`, in a child process. Returns its value or its error code.
   */
  function evaluate({ commands = {}, name, patch }: FakePlatform, expression: string, dir = newDir()): string {
    const bin = newDir()
    for (const [command, script] of Object.entries(commands)) {
      writeFileSync(join(bin, command), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    }
    const script = `import fs from 'node:fs'
      import { syncBuiltinESMExports } from 'node:module'
      const dir = ${JSON.stringify(dir)}
      ${patch}
      syncBuiltinESMExports()
      Object.defineProperty(process, 'platform', { value: '${name}' })
      const disk = (await import('${osModule('node-disk')}')).nodeDisk()
      try { console.log(String(await (${expression}))) } catch (error) { console.log(error.code ?? error) }`
    const args = ['--input-type=module', '-e', script]
    return execFileSync(process.execPath, args, {
      env: { PATH: bin },
      encoding: 'utf8',
      timeout: PROCESS_TIMEOUT_MS
    }).trim()
  }

  it('skips directory syncs on Windows, but reports their failure on other platforms', () => {
    const sync = `disk.syncDir(dir).then(() => 'done')`
    expect(evaluate({ name: 'win32', patch: FAILING_FSYNC }, sync)).to.equal('done')
    expect(evaluate({ name: 'linux', patch: FAILING_FSYNC }, sync)).to.equal('EPERM')
    expect(evaluate({ name: 'win32', patch: FAILING_FSYNC }, `disk.syncDir(dir + '/missing')`)).to.equal('ENOENT')
  })

  it('on Windows a directory bucket syncs no directory, and accepts a namespaced result of mkdir', () => {
    const patch = `const { fsyncSync, mkdirSync } = fs
      fs.fsyncSync = (fd) => (fs.fstatSync(fd).isDirectory() ? fs.readFileSync(fd) : fsyncSync(fd))
      fs.mkdirSync = (...args) => mkdirSync(...args)?.replace(/^/, '//?')
      const store = new (await import('${osModule('object-store/directory-store')}')).DirectoryStore('file://' + dir + '/b')`
    const put = `(store.put({ key: 'a/b', bytes: new Uint8Array(1) }), store.delete(['a/b']), 'done')`
    expect(evaluate({ name: 'win32', patch }, put)).to.equal('done')
  })

  it('on Windows a rename or removal waits for another program to close the file, but not for ever', () => {
    const failing = (call: string, times: number) => `let left = ${times}
      const real = fs.promises.${call}
      fs.promises.${call} = (...args) => (left-- > 0 ? Promise.reject(${systemError('EPERM')}) : real(...args))
      fs.writeFileSync(dir + '/a', '')`
    for (const [call, expression] of [
      ['rename', `disk.rename(dir + '/a', dir + '/b').then(() => 'done')`],
      ['rm', `disk.remove(dir + '/a').then(() => 'done')`]
    ] as const) {
      expect(evaluate({ name: 'win32', patch: failing(call, 2) }, expression)).to.equal('done')
      expect(evaluate({ name: 'linux', patch: failing(call, 1) }, expression)).to.equal('EPERM')
      if (call === 'rm') expect(evaluate({ name: 'win32', patch: failing(call, 1e6) }, expression)).to.equal('EPERM')
    }
  })

  it('tells apart file ids of more than 53 bits, which NTFS has', () => {
    const patch = `fs.statSync = (path, options) => {
      const ino = 2n ** 60n + BigInt(path.length)
      return { dev: 1, ino: options?.bigint ? ino : Number(ino) } }`
    const compare = `(await disk.identityOf('a')) === (await disk.identityOf('ab'))`
    expect(evaluate({ name: 'win32', patch }, compare)).to.equal('false')
  })

  it('locks a directory without hard links, as on exFAT', () => {
    const patch = `${WITHOUT_PROC}
      fs.linkSync = () => { throw ${systemError('ENOTSUP')} }`
    const lock = (content?: string) => {
      const dir = newDir()
      if (content !== undefined) writeFileSync(join(dir, 'lock'), content)
      const holder = `disk.lock(dir + '/lock').then(() => parseInt(fs.readFileSync(dir + '/lock')) === process.pid)`
      return evaluate({ name: 'darwin', patch }, holder, dir)
    }
    expect([lock(), lock(`${process.pid} \n`), lock(`${2 ** 30} \n`)]).to.deep.equal(['true', 'EBUSY', 'true'])
  })

  for (const [name, command, earlier, later] of [
    ['darwin', 'ps', 'Mon Jan  1 10:00:00 2001', 'Fri Jan  1 10:00:00 2100'],
    ['win32', 'powershell.exe', '2001-01-01T10:00:00.1234567Z', '2100-01-01T10:00:00.1234567Z']
  ] as const) {
    it(`on ${name} a lock is taken over only if its process id now belongs to a younger process`, () => {
      const lock = (script: string, content: string) => {
        const dir = newDir()
        writeFileSync(join(dir, 'lock'), content)
        return evaluate(
          { name, patch: WITHOUT_PROC, commands: { [command]: script } },
          `disk.lock(dir + '/lock').then(() => 'locked')`,
          dir
        )
      }
      // Test both lock file formats: without a timestamp, as earlier releases wrote it, and with a timestamp.
      for (const content of [`${process.pid} \n`, `${process.pid} @${Date.UTC(2020, 0)}\n`]) {
        expect(lock(`echo '${later}'`, content)).to.equal('locked')
        expect(lock(`echo '${earlier}'`, content)).to.equal('EBUSY')
        expect(lock('exit 1', content)).to.equal('EBUSY')
      }
    })
  }

  it('on macOS the open-file limit is the lower of ulimit and kern.maxfilesperproc', () => {
    const limit = (commands: Readonly<Record<string, string>>) =>
      evaluate({ name: 'darwin', patch: WITHOUT_PROC, commands }, 'disk.openFilesMax()')
    expect(limit({ sh: 'echo 256', sysctl: 'echo 61440' })).to.equal('256')
    expect(limit({ sh: 'echo 1048575', sysctl: 'echo 61440' })).to.equal('61440')
    expect(limit({ sh: 'echo unlimited', sysctl: 'echo 61440' })).to.equal('61440')
    expect(limit({})).to.equal('10240')
  })

  it('on Windows the open-file limit is that of the C runtime', () => {
    expect(evaluate({ name: 'win32', patch: WITHOUT_PROC }, 'disk.openFilesMax()')).to.equal('8192')
  })

  it('free space is counted in fragments where the block size differs, as on a Docker Desktop mount', () => {
    const space = (more: string, commands = {}) =>
      evaluate(
        {
          name: 'linux',
          commands,
          patch: `fs.promises.statfs = async () => ({ bsize: 1048576, blocks: 1000000, bavail: 1000, ${more} })`
        },
        'disk.space(dir).then(Object.values)'
      )
    const df = `echo 'Filesystem 1024-blocks Used Available Capacity Mounted on'
      echo '/run/host 2 mark 4000012 3996012 4000 100% /my data'`
    expect(space('', { df })).to.equal('4096000000,4096000')
    expect(space('frsize: 4096')).to.equal('4096000000,4096000')
    expect(space(''), 'without df').to.equal('1048576000000,1048576000')
  })
})
