// Tests the supervision of the parser process, with a scripted child and with the real one.

import { expect } from 'chai'
import { fork } from 'node:child_process'
import { once } from 'node:events'

import { noop } from '../../../../../../src/lib/base/async.ts'
import type { ChildEvents } from '../../../../../../src/lib/os/child-program.ts'
import type { ChildMessage, ParentMessage } from '../../../../../../src/lib/schema/parser/messages.ts'
import {
  IDLE_TIMEOUT_MS,
  KILL_GRACE_MS,
  MAX_QUEUED_CHARACTERS,
  MAX_QUEUED_REQUESTS,
  openSchemaParser,
  ParserProcess,
  WAIT_TIMEOUT_MS
} from '../../../../../../src/lib/schema/parser/parser-process.ts'
import type { SchemaSource } from '../../../../../../src/lib/schema/types.ts'
import { FakeTime } from '../../../../../support/fake-time.ts'

const json = (schema: string): SchemaSource => ({ schemaType: 'JSON', schema, references: [] })

function scripted() {
  const time = new FakeTime()
  const children: (ChildEvents<ChildMessage> & { isKilled: boolean })[] = []
  const parser = new ParserProcess(
    () => ({ timeoutMs: 100, heapMb: 64 }),
    { clock: time, timers: time },
    (_, events) => {
      const child = { ...events, isKilled: false }
      children.push(child)
      return {
        pid: 0,
        send: noop,
        kill: () => {
          child.isKilled = true
        }
      }
    }
  )
  return { time, children, parser, request: (text = '{}') => parser.serialize(json(text)).catch(String) }
}

describe('ParserProcess', () => {
  it('starts on demand and stops when idle', async () => {
    const { time, children, parser } = scripted()
    expect([children.length, time.pending]).to.deep.equal([0, 0])
    parser.warm()
    parser.warm()
    await time.advance(IDLE_TIMEOUT_MS)
    expect(children.map((child) => child.isKilled)).to.deep.equal([true])
  })

  it('kills a hung child, ignores its late response and continues', async () => {
    const { time, children, request } = scripted()
    const hung = request()
    const next = request()
    children[0]!.message({ kind: 'started' })
    await time.advance(100 + KILL_GRACE_MS)
    children[0]!.message({ kind: 'done', result: 'late' })
    children[1]!.message({ kind: 'done', result: 'next' })
    expect(await hung).to.match(/^InvalidSchemaError.*100 ms/)
    expect([await next, children[0]!.isKilled]).to.deep.equal(['next', true])
  })

  it('retries once in a new child, and does not blame the schema for a kill', async () => {
    const { time, children, request } = scripted()
    const results = Promise.all([request(), request()])
    children[0]!.message({ kind: 'done', result: '' })
    await time.advance(0)
    for (const [index, signal] of ['SIGABRT', 'SIGKILL'].entries()) {
      children[index]!.message({ kind: 'started' })
      children[index]!.exit(signal, '')
    }
    expect((await results)[1]).to.match(/^ParserUnavailableError.*SIGKILL/)
  })

  it('bounds the queue, and rejects everything when closed', async () => {
    const { time, parser, request } = scripted()
    const pending = Array.from({ length: MAX_QUEUED_REQUESTS + 1 }, () => request())
    expect(await request()).to.include('overloaded')
    parser.close()
    for (const result of await Promise.all([...pending, request()])) expect(result).to.include('is closed')
    expect(time.pending).to.equal(0)
  })

  it("runs a series of quick requests ahead of another owner's slow ones, and skips abandoned ones", async () => {
    const { time, children, parser } = scripted()
    const request = (owner: string, checkWanted: () => void = noop) =>
      parser.serialize(json('{}'), { owner, checkWanted }).catch(String)
    const slow = Array.from({ length: MAX_QUEUED_REQUESTS }, () => request('slow'))
    const abandoned = request('gone', () => expect.fail('abandoned'))
    const quick = request('quick').then(async (first) => [first, await request('quick')])
    for (const [turn, durationMs] of [90, 1, 1].entries()) {
      children[0]!.message({ kind: 'started' })
      await time.advance(durationMs)
      children[0]!.message({ kind: 'done', result: turn })
      await time.advance(0)
    }
    parser.close()
    expect(await quick).to.deep.equal([1, 2])
    expect(await abandoned).to.include('abandoned')
    expect(await slow.at(-1)).to.include('overloaded')
  })

  it('bounds the queued text and every wait', async () => {
    const { time, request } = scripted()
    const pending = [request(), request(), request(' '.repeat(MAX_QUEUED_CHARACTERS))]
    expect(await request()).to.include('overloaded')
    await time.advance(WAIT_TIMEOUT_MS)
    expect(await pending[0]).to.include('did not start')
    expect(await pending[2]).to.include('was queued for')
  })
})

describe('the real parser process @slow', function () {
  this.timeout(60_000)
  const huge = json(`{"allOf":[${'{},'.repeat(900_000)}{}]}`)

  for (const [setting, tight] of [
    ['heap.mb', { heapMb: 32 }],
    ['timeout.ms', { timeoutMs: 1 }]
  ] as const) {
    it(`fails only the request that exceeds schema.registry.parse.${setting}`, async () => {
      const ample = { timeoutMs: 50_000, heapMb: 256 }
      let limits: typeof ample = { ...ample, ...tight }
      const parser = openSchemaParser(() => limits)
      const pending = [huge, json('{'), json('{ }')].map((source) => parser.serialize(source).catch(String))
      limits = ample
      const [tooLarge, malformed, valid] = await Promise.all(pending)
      parser.close()
      expect(tooLarge).to.include('InvalidSchemaError').and.include(setting)
      expect(malformed).to.include('InvalidSchemaError: invalid JSON')
      expect(valid).to.equal('{}')
    })
  }

  it('exits if its parent disappears during a request', async () => {
    const child = fork(new URL('../../../../../../src/lib/schema/parser/main.js', import.meta.url), { execArgv: [] })
    child.send({ kind: 'run', request: { kind: 'parse', schema: huge }, timeoutMs: 100 } satisfies ParentMessage)
    await once(child, 'message')
    child.disconnect()
    expect(await once(child, 'exit')).to.deep.equal([0, null])
  })
})
