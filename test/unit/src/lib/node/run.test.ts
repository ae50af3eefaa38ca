// Tests the process-level behavior common to all nodes, using a program that only writes log lines.

import { expect } from 'chai'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { scratch } from '../../../../support/scratch.ts'

const RUN_MODULE = new URL('../../../../../src/lib/node/run.js', import.meta.url).href
const KEYS_MODULE = new URL('../../../../../src/lib/config/keys.js', import.meta.url).href

/** Starts a node that runs `body` with `logger` in scope. The HTTP address is the first line of stdout. */
function start(dir: string, body: string): ChildProcess {
  const config = join(dir, 'config.json')
  writeFileSync(
    config,
    JSON.stringify({
      'node.id': 1,
      'cluster.id': 'c',
      listen: 'h:1',
      http: '127.0.0.1:0',
      'data.dir': 'd',
      controllers: '1@h:1'
    })
  )
  const script = `const { runNode } = await import(${JSON.stringify(RUN_MODULE)})
    const { CONTROLLER_KEYS } = await import(${JSON.stringify(KEYS_MODULE)})
    await runNode({ kind: 'controller', table: CONTROLLER_KEYS, start: async (config, { logger }, http) => {
      ${body}
      console.log(http)
      return { address: 'h:1', health: () => ({ ok: true, detail: '' }), close: async () => {} }
    } }, ${JSON.stringify(config)})`
  return spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: ['ignore', 'pipe', 'pipe'] })
}

describe('a node process', () => {
  const dir = scratch('node')

  it('keeps serving while its log is not read, and counts and later reports the dropped lines', async () => {
    // With its other fields, a line has just under 1 KiB, so the writer's 1 MiB holds at least 1,024 lines.
    const child = start(dir(), `for (let n = 0; n < 3072; n++) logger.info('x'.repeat(900), { n })`)
    const [http] = (await once(child.stdout!.setEncoding('utf8'), 'data')) as [string]
    const metrics = await (await fetch(`http://${http.trim()}/metrics`)).text()
    const lost = Number(/^weir_log_lines_lost_total (\d+)$/m.exec(metrics)![1])
    expect(lost).to.be.within(1000, 2048)
    let text = ''
    await new Promise<void>((resolve) => {
      child.stderr!.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk
        if (text.includes('could not be written')) resolve()
      })
    })
    child.kill('SIGTERM')
    expect((await once(child, 'close'))[0]).to.equal(0)
    const lines = text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>)
    const gap = lines.findIndex(({ n }) => n === undefined)
    expect(lines[gap]).to.include({ level: 'error', lines: lost, name: 'controller-1' })
    expect(lines.slice(gap + 1).map(({ msg }) => msg)).to.deep.equal(['shutting down', 'shutdown complete'])
  })

  it('shuts down gracefully on a signal sent right after it logs "listening"', async () => {
    const child = start(dir(), '')
    let text = ''
    child.stderr!.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk
      if (chunk.includes('"listening"')) child.kill('SIGTERM')
    })
    expect((await once(child, 'close'))[0]).to.equal(0)
    expect(text).to.contain('"shutdown complete"')
  })

  it('logs each Node.js warning as one line', async () => {
    const child = start(dir(), `process.emitWarning('careful\\nnow', 'SomeWarning')`)
    let text = ''
    await new Promise<void>((resolve) => {
      child.stderr!.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk
        if (text.includes('"Node.js warning"') && text.includes('"listening"')) resolve()
      })
    })
    child.kill('SIGTERM')
    await once(child, 'close')
    const lines = text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>)
    expect(lines.find(({ msg }) => msg === 'Node.js warning')).to.include({
      level: 'warn',
      warning: 'SomeWarning: careful\nnow'
    })
  })
})
