// Tests stderr output in child processes, with a stalled reader, a full volume, a closed pipe and log rotation.

import { expect } from 'chai'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

import { LOG_FILE_BYTES, LOG_FILE_VARIABLE } from '../../../../../src/lib/os/error-output.ts'
import { requirePath } from '../../../../support/host-features.ts'
import { scratch } from '../../../../support/scratch.ts'

const MODULE = new URL('../../../../../src/lib/os/error-output.js', import.meta.url).href
const MIB = 1024 * 1024
/** Writes 3 MiB of numbered lines, which is more than the pipe and the writer's buffer hold together. */
const WRITE_MUCH = `const line = (n) => String(n).padStart(1023, '0') + '\\n'
  for (let n = 0; n < 3072; n++) errors.writeError(line(n))`

function start(body: string, stderr: 'pipe' | number, env: Readonly<Record<string, string>> = {}): ChildProcess {
  const script = `const errors = await import(${JSON.stringify(MODULE)}); ${body}`
  return spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', stderr],
    env: { ...process.env, ...env }
  })
}

async function readOutput(child: ChildProcess): Promise<string> {
  const [text] = (await once(child.stdout!.setEncoding('utf8'), 'data')) as [string]
  return text
}

async function exitCode(child: ChildProcess): Promise<number | null> {
  const [code] = (await once(child, 'exit')) as [number | null]
  return code
}

describe('stderr', () => {
  const dir = scratch('error-output')

  it('does not block the process when the reader stalls, and reports the dropped lines later', async () => {
    const child = start(
      `${WRITE_MUCH}
      setTimeout(() => { console.log('goes on') }, 1)
      const alive = setInterval(() => {}, 60_000)
      process.once('SIGTERM', () => { errors.writeError('last\\n'); process.exit(0) })`,
      'pipe'
    )
    expect(await readOutput(child)).to.equal('goes on\n')
    let text = ''
    const gap = new Promise<void>((resolve) => {
      child.stderr!.setEncoding('latin1').on('data', (chunk: string) => {
        text += chunk
        if (text.includes('could not be written\n')) resolve()
      })
    })
    await gap
    child.kill('SIGTERM')
    await once(child, 'close')
    const lines = text.trimEnd().split('\n')
    const kept = lines.length - 2
    expect(lines.slice(0, kept).map(Number)).to.deep.equal(Array.from({ length: kept }, (_, index) => index))
    expect(kept).to.be.at.least(1024)
    expect(lines.slice(kept)).to.deep.equal([`dropped ${3072 - kept} lines that could not be written`, 'last'])
  })

  it('flushes the last lines before exiting when the reader is slow', async () => {
    const child = start(
      `errors.writeError('x'.repeat(500_000)); errors.writeError('last')
      process.on('exit', () => {})
      console.log('exits')
      process.exit(3)`,
      'pipe'
    )
    await readOutput(child)
    let text = ''
    child.stderr!.setEncoding('latin1').on('data', (chunk: string) => {
      text += chunk
    })
    const [code] = (await once(child, 'close')) as [number | null]
    expect(code).to.equal(3)
    expect(text.length).to.equal(500_004)
    expect(text.slice(-4)).to.equal('last')
  })

  it('does not block exit when the reader stalls', async () => {
    const child = start(`${WRITE_MUCH}; process.exit(3)`, 'pipe')
    expect(await exitCode(child)).to.equal(3)
    child.stderr!.destroy()
  })

  it('does not crash the process on a full volume or a closed pipe', async function () {
    requirePath(this, '/dev/full')
    const full = openSync('/dev/full', 'w')
    const onFull = start(`${WRITE_MUCH}; setTimeout(() => { process.exitCode = 4 }, 1)`, full)
    closeSync(full)
    const alone = start(`setTimeout(() => { ${WRITE_MUCH}; process.exitCode = 5 }, 50)`, 'pipe')
    alone.stderr!.destroy()
    expect(await Promise.all([exitCode(onFull), exitCode(alone)])).to.deep.equal([4, 5])
  })

  it('rotates the log file without losing lines', async () => {
    const path = join(dir(), 'log')
    const LINES = 22 * 1024
    for (const from of [0, LINES]) {
      const file = openSync(path, 'a')
      const child = start(
        `for (let n = 0; n < ${LINES}; n++) {
        errors.writeError(String(${from} + n).padStart(1023, '0') + '\\n')
      }`,
        file,
        { [LOG_FILE_VARIABLE]: path }
      )
      closeSync(file)
      expect(await exitCode(child)).to.equal(0)
    }
    const files = ['log.3', 'log.2', 'log.1', 'log']
    expect(readdirSync(join(path, '..')).sort()).to.deep.equal([...files].sort())
    for (const name of files) expect(statSync(join(path, '..', name)).size).to.be.at.most(LOG_FILE_BYTES)
    const text = files.map((name) => readFileSync(join(path, '..', name), 'latin1')).join('')
    const numbers = text.trimEnd().split('\n').map(Number)
    expect(text.length).to.be.at.least(3 * 4 * MIB)
    expect(numbers).to.deep.equal(numbers.map((_, index) => 2 * LINES - numbers.length + index))
  })
})
