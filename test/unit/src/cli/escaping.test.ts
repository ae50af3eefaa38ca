// Tests that user-supplied text never reaches a terminal as control sequences, whichever command prints it.

import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { CommandRun } from '../../../../src/cli/command-run.ts'
import { addConsume } from '../../../../src/cli/commands/consume.ts'
import { addGroup } from '../../../../src/cli/commands/group.ts'
import type { AddCommand } from '../../../../src/cli/run-command-line.ts'
import { table } from '../../../../src/cli/output/table.ts'
import { createMetrics } from '../../../../src/lib/observe/metrics.ts'
import { repoPath, sourceFiles } from '../../../support/paths.ts'
import { FakeWeir, run } from './fake-process.ts'

/** ESC, BEL, carriage return, DEL, the one-character CSI, and a right-to-left override. */
const HOSTILE = 'a\u001B[2J\u0007\r\u007F\u009B\u202Eb'
const ESCAPED = String.raw`a\u001b[2J\u0007\r\u007f\u009b\u202eb`

/** Runs an ad hoc command that does no escaping of its own. */
function runNew(execute: (one: CommandRun) => Promise<void>, ...args: readonly string[]) {
  const add: AddCommand = (program, cli) => {
    program.command('new').action(cli.action(execute))
  }
  return run([add], ['new', ...args], { answer: 'y' })
}

describe('control characters in the output of the command line', () => {
  it('are escaped, including line breaks, in the client id that `weir group reset` prints', async () => {
    const members = [
      { memberId: 'm', instanceId: '', clientId: `${HOSTILE}\nerror: x`, host: 'h', topics: [], partitions: [] }
    ]
    const weir = new FakeWeir({ resetGroup: () => Promise.resolve({ partitions: [], members }) })
    const { err } = await run([addGroup], ['group', 'reset', 'g', '--to', 'start'], { weir })
    expect(err).to.contain(String.raw`stop these members first: ${ESCAPED}\nerror: x at h`)
  })

  it('are escaped in the results, tables, notes, progress and prompts of any command', async () => {
    const { err, out } = await runNew(async (one) => {
      await one.print({}, () => `${HOSTILE}\n${table(['name'], [[HOSTILE]])}`)
      one.note(HOSTILE)
      one.io.note(`${HOSTILE}\n`)
      await one.confirm(HOSTILE, false)
    })
    expect(out).to.equal(`${ESCAPED}\nNAME\n${ESCAPED}\n`)
    expect(err).to.equal(`${ESCAPED}\n${ESCAPED}\n${ESCAPED}\nContinue? [y/N] `)
  })

  it('are escaped in errors and hints, whose continuation lines are indented', async () => {
    const { err } = await runNew(() => Promise.reject(weirError('INVALID_REQUEST', `${HOSTILE}\nx`, `${HOSTILE}\ny`)))
    expect(err).to.equal(`error: ${ESCAPED}\n  x\n  ${ESCAPED}\n  y\n`)
  })

  it('are escaped in usage errors', async () => {
    expect((await runNew(() => Promise.resolve(), `--${HOSTILE}`)).err).to.contain(ESCAPED)
  })

  it('are escaped in JSON without changing its value', async () => {
    const { json, out } = await runNew((one) => one.print([HOSTILE], () => ''), '--format', 'json')
    expect([out, json()]).to.deep.equal([`["${ESCAPED}"]\n`, [HOSTILE]])
  })

  it('are preserved in piped records and escaped in records printed to a terminal', async () => {
    const consume = async (isOutTerminal: boolean) => {
      const weir = new FakeWeir()
      weir.stored.push({
        topic: 't',
        partition: 0,
        offset: 0,
        timestamp: 0,
        key: null,
        value: Buffer.from(`é\t${HOSTILE}`),
        headers: []
      })
      return (await run([addConsume], ['consume', 't', '--max', '1', '--print', '%v'], { weir, io: { isOutTerminal } }))
        .out
    }
    expect([await consume(false), await consume(true)]).to.deep.equal([`é\t${HOSTILE}\n`, `é\t${ESCAPED}\n`])
  })

  it('cannot bypass escaping, because no command writes directly to stdout or stderr', () => {
    const writers = sourceFiles().filter(
      (file) =>
        file.startsWith('src/cli/') &&
        /process\.std(out|err)|console\.|\bwrite(Out|Error)\b.* from '/.test(readFileSync(repoPath(file), 'utf8'))
    )
    // These files may bypass the escaping in process-io.ts. The progress bar needs cursor control sequences, and the
    // consumer process of `weir drill` writes only to a pipe to its parent. The supervisor forwards the logs of
    // its brokers with `writeError`, which does its own escaping.
    expect(writers).to.have.members([
      'src/cli/process-io.ts',
      'src/cli/output/progress-bar.ts',
      'src/cli/drill-member/main.ts',
      'src/cli/supervisor/broker-process.ts'
    ])
  })
})

describe('control characters in the output of a node', () => {
  it('are escaped in log lines, which remain valid JSON with the same values', async () => {
    const url = (path: string) => JSON.stringify(new URL(`../../../../src/lib/${path}.js`, import.meta.url).href)
    const { stderr } = await promisify(execFile)(process.execPath, [
      '--input-type=module',
      '-e',
      `
      import { createLogger } from ${url('observe/logger')}
      import { writeError } from ${url('os/error-output')}
      createLogger({ level: 'info', destination: { write: writeError } }).info('x', { id: process.argv[1] })`,
      HOSTILE
    ])
    expect(stderr).to.contain(ESCAPED)
    expect(JSON.parse(stderr)).to.have.property('id', HOSTILE)
  })

  it('are escaped in metric labels', async () => {
    const metrics = createMetrics([{ name: 'weir_lag', kind: 'gauge', labels: ['group'], help: 'Lag.' }])
    metrics.gauge('weir_lag', 1, { group: `${HOSTILE}"\n` })
    expect(await metrics.render()).to.contain(String.raw`weir_lag{group="${ESCAPED.replaceAll('\\', '\\\\')}\"\n"} 1`)
    metrics.gauge('weir_lag', undefined, { group: `${HOSTILE}"\n` })
    expect(await metrics.render()).not.to.contain('weir_lag{')
  })
})
