// Tests the reflection service's worker thread and backpressure. The service's responses are far larger than its
// requests.

import { execFile } from 'node:child_process'
import { Duplex } from 'node:stream'
import { promisify } from 'node:util'

import { expect } from 'chai'
import protobuf from 'protobufjs'

import { ErrorResponses } from '../../../../../src/lib/rpc/call-errors.ts'
import { addReflection } from '../../../../../src/lib/rpc/reflection.ts'
import { failOnInternalError } from '../../../../support/fake-ports.ts'
import { until } from '../../../../support/ledger.ts'

const SERVICE = 'weir.v1.Admin'
const FILE_CONTAINING_SYMBOL = 0x22

describe('the reflection service', () => {
  it('reads the next request only after the previous response has been sent', async () => {
    const unsent: (() => void)[] = []
    const stream = new Duplex({
      objectMode: true,
      read: () => {
        // There is nothing to read here, because the test calls `push` directly.
      },
      write: (_bytes, _encoding, sent) => {
        unsent.push(sent)
      }
    })
    const handlers: ((stream: Duplex) => void)[] = []
    addReflection(
      { register: (_path, handler) => handlers.push(handler as never) > 0 },
      [SERVICE],
      new ErrorResponses(failOnInternalError)
    )
    const request = protobuf.Writer.create().uint32(FILE_CONTAINING_SYMBOL).string(SERVICE).finish()
    for (let count = 0; count < 100; count++) stream.push(request)
    handlers[0]!(stream)
    for (const responses of [1, 2]) {
      await until(() => Promise.resolve(unsent.length === responses ? undefined : 'no response'))
      expect([stream.readableLength, stream.writableLength]).to.deep.equal([100 - responses, 1])
      unsent.at(-1)!()
    }
  })

  it('responds in a program that runs with --input-type, and lets it exit @slow', async () => {
    const program = `
      import { reflect } from '${new URL('../../../../../src/lib/rpc/reflection-thread.js', import.meta.url).href}'
      const alive = setInterval(() => {}, 1_000)
      console.log(Object.keys(await reflect({ services: ['${SERVICE}'], bytes: Uint8Array.of(0x3a, 0),
        path: '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo' })).join())
      clearInterval(alive)`
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program])
    expect(stdout).to.equal('response\n')
  })
})
