// Tests the behavior of Windows processes that Wine does not reproduce, in a child process that pretends to be one.

import { expect } from 'chai'
import { spawnSync } from 'node:child_process'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { LOG_FILE_BYTES, LOG_FILE_VARIABLE } from '../../../../../src/lib/os/error-output.ts'
import { builtPath } from '../../../../support/paths.ts'
import { scratch } from '../../../../support/scratch.ts'
import { PROCESS_TIMEOUT_MS } from '../../../../support/timeouts.ts'

/** Runs `patch`, and then `body` with the exports of a module in src/lib/os as `os`. Returns the output. */
function run(module: string, patch: string, body: string, logFile?: string): string {
  const script = `
    import fs from 'node:fs'
    import tty from 'node:tty'
    import { syncBuiltinESMExports } from 'node:module'
    ${patch}
    syncBuiltinESMExports()
    const os = await import('${pathToFileURL(builtPath(`src/lib/os/${module}.ts`)).href}')
    Object.defineProperty(process, 'platform', { value: 'win32' })
    ${body}`
  const stderr = logFile === undefined ? 'ignore' : openSync(logFile, 'a')
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', stderr],
    env: { ...process.env, [LOG_FILE_VARIABLE]: logFile },
    timeout: PROCESS_TIMEOUT_MS
  })
  if (stderr !== 'ignore') closeSync(stderr)
  return String(stdout)
}

describe('a process on Windows', () => {
  const dir = scratch('windows-process')

  it('shuts down on Ctrl-Break', () => {
    expect(run('process', '', `os.onTerminationSignals(console.log); process.emit('SIGBREAK', 'SIGBREAK')`)).to.equal(
      'SIGBREAK\n'
    )
  })

  it('rotates its log, although a descriptor for appending cannot be truncated', () => {
    const file = join(dir(), 'log')
    writeFileSync(file, Buffer.alloc(LOG_FILE_BYTES))
    const patch = `
      const { ftruncateSync } = fs
      fs.ftruncateSync = (fd, length) => {
        if (fd === 2) throw Object.assign(new Error('EPERM'), { code: 'EPERM', errno: -4048, syscall: 'ftruncate' })
        ftruncateSync(fd, length)
      }`
    run('error-output', patch, `os.writeError('new\\n')`, file)
    expect(readFileSync(file, 'latin1').slice(0, 100)).to.equal('new\n')
  })

  it("writes to a console through Node.js's stream, because raw bytes would be shown in the console's code page", () => {
    const patch = 'tty.isatty = () => true; process.stderr.write = (bytes) => process.stdout.write(bytes)'
    expect(run('error-output', patch, `os.writeError('café\\n')`)).to.equal('café\n')
  })
})
