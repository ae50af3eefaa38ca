// Tests signals, crashes and exit codes in child processes.

import { expect } from 'chai'
import { spawn } from 'node:child_process'
import { once } from 'node:events'

import { readEnv } from '../../../../../src/lib/os/process.ts'

const PROCESS_MODULE = new URL('../../../../../src/lib/os/process.js', import.meta.url).href
const ERRORS_MODULE = new URL('../../../../../src/lib/os/error-output.js', import.meta.url).href
const LOGGER_MODULE = new URL('../../../../../src/lib/observe/logger.js', import.meta.url).href

interface ChildResult {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

/**
 * Runs `body` in a child process, where the module under test is imported as `os`. When the child prints `signal NAME`,
 * it is sent that signal.
 */
async function run(body: string): Promise<ChildResult> {
  const script = `const os = await import(${JSON.stringify(PROCESS_MODULE)})
    const { writeError } = await import(${JSON.stringify(ERRORS_MODULE)})
    const { createLogger } = await import(${JSON.stringify(LOGGER_MODULE)})
    const logger = createLogger({ level: 'info', destination: { write: writeError } })
    ${body}`
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: ['ignore', 'pipe', 'pipe'] })
  let out = ''
  let err = ''
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    out += chunk
    for (const line of chunk.split('\n')) if (line.startsWith('signal ')) child.kill(line.slice(7) as NodeJS.Signals)
  })
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
    err += chunk
  })
  const [code] = (await once(child, 'close')) as [number | null]
  return { code, out, err }
}

describe('onSignals', () => {
  it('drains on the first signal and then exits with code 0', async () => {
    const ended = await run(`
      const alive = setInterval(() => {}, 60_000)
      os.onSignals({ drain: async (signal) => { await os.writeOut('drained ' + signal + '\\n') } })
      await os.writeOut('signal SIGTERM\\n')`)
    expect(ended).to.include({ code: 0, out: 'signal SIGTERM\ndrained SIGTERM\n' })
  })

  it('exits with code 1 on the second signal, without waiting for the drain', async () => {
    const ended = await run(`
      const alive = setInterval(() => {}, 60_000)
      os.onSignals({
        drain: async () => { await os.writeOut('signal SIGTERM\\n'); await new Promise(() => {}) },
        now: (signal) => { writeError('cut by ' + signal) }
      })
      await os.writeOut('signal SIGINT\\n')`)
    expect(ended).to.include({ code: 1, err: 'cut by SIGTERM' })
  })

  it('drains when the terminal is closed, which may send SIGHUP twice', async () => {
    const ended = await run(`
      const alive = setInterval(() => {}, 60_000)
      os.onSignals({
        drain: async (signal) => {
          // The second SIGHUP arrives during this wait.
          const second = new Promise((resolve) => { process.once('SIGHUP', resolve) })
          await os.writeOut('signal SIGHUP\\n')
          await second
          await new Promise((resolve) => { setImmediate(resolve) })
          await os.writeOut('drained ' + signal)
        }
      })
      await os.writeOut('signal SIGHUP\\n')`)
    expect(ended).to.include({ code: 0, out: 'signal SIGHUP\nsignal SIGHUP\ndrained SIGHUP' })
  })

  it('handles a failed drain with the crash policy', async () => {
    const ended = await run(`
      const alive = setInterval(() => {}, 60_000)
      os.installCrashPolicy(logger)
      os.onSignals({ drain: async () => { throw new Error('stuck') } })
      await os.writeOut('signal SIGTERM\\n')`)
    expect(ended.code).to.equal(70)
    expect(JSON.parse(ended.err)).to.include({ reason: 'unhandled rejection', error: 'stuck' })
  })

  it('removes its signal handlers on request', async () => {
    const ended = await run(`
      const stop = os.onSignals({ drain: async () => {} })
      const count = () => ['SIGTERM', 'SIGINT', 'SIGHUP'].map((signal) => process.listenerCount(signal)).join('')
      const before = count()
      stop()
      await os.writeOut(before + ' ' + count())`)
    expect(ended).to.include({ code: 0, out: '111 000' })
  })
})

describe('the crash policy', () => {
  const CRASHES: readonly (readonly [string, string, object])[] = [
    [
      'an uncaught exception',
      `setTimeout(() => { throw new TypeError('bug') })`,
      { reason: 'uncaught exception', error: 'bug' }
    ],
    [
      'an unhandled rejection',
      `void Promise.reject(new Error('lost', { cause: new Error('root') }))`,
      { reason: 'unhandled rejection', error: 'lost' }
    ],
    [
      'a thrown value that is not an Error',
      `setTimeout(() => { throw 'text' })`,
      { reason: 'uncaught exception', error: 'text' }
    ],
    [
      'die',
      `os.dieWith(logger)('raft state not written', new Error('EIO'))`,
      { reason: 'raft state not written', error: 'EIO' }
    ],
    ['die without a cause', `os.dieWith(logger)('broken')`, { reason: 'broken' }]
  ]
  for (const [what, body, line] of CRASHES) {
    it(`logs ${what} and exits with code 70`, async () => {
      const ended = await run(`os.installCrashPolicy(logger)
        setInterval(() => {}, 60_000)
        ${body}`)
      expect(ended.code).to.equal(70)
      expect(JSON.parse(ended.err)).to.include({ level: 'error', ...line })
    })
  }

  it('exits with code 70 even when the logger fails', async () => {
    const ended = await run(`os.dieWith({ error: () => { throw new Error('no logger') } })('broken')`)
    expect(ended.code).to.equal(70)
  })
})

describe('the standard streams and the environment', () => {
  it('writes a long text completely before exiting', async () => {
    const ended = await run(`await os.writeOut('x'.repeat(1_000_000)); os.exit(os.EXIT.usage)`)
    expect(ended.code).to.equal(2)
    expect(ended.out.length).to.equal(1_000_000)
  })

  it('exits silently when the reader has closed', async () => {
    const ended = await run(`
      const broken = Object.assign(new Error('write EPIPE'), { code: 'EPIPE', syscall: 'write' })
      process.stdout._write = (chunk, encoding, done) => { done(broken) }
      await os.writeOut('x')
      os.exit(os.EXIT.failed)`)
    expect(ended).to.include({ code: 0, err: '' })
  })

  it('sets the exit code without exiting', async () => {
    expect((await run(`os.setExitCode(os.EXIT.failed)`)).code).to.equal(1)
  })

  it('copies the environment', () => {
    expect(readEnv()['PATH']).to.equal(process.env['PATH'])
  })
})
