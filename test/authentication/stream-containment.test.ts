// An internal error during the login of a stream is reported and closes that stream.

import { expect } from 'chai'

import { noop } from '../../src/base/async.ts'
import { weirError } from '../../src/base/error-code.ts'
import { forKnownCallers } from '../../src/authentication/grpc-authentication.ts'
import type { Logins } from '../../src/authentication/authenticator.ts'
import { stream, type Caller, type MessageStream } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import { FakeTime } from '../support/fake-time.ts'

describe('the login of a stream', () => {
  const bug = new TypeError('a bug')
  const INTERNAL = 'an internal error occurred: see the log of the node'

  async function open(logins: Partial<Logins>): Promise<{ reported: unknown[]; reasons: string[] }> {
    const timers = new FakeTime()
    const reported: unknown[] = []
    const reasons: string[] = []
    const [handler] = forKnownCallers({ timers, onInternalError: (error) => reported.push(error) }, logins as Logins, [
      stream(methods.data.fetchStream, (incoming) => {
        incoming.handle({ message: noop, close: noop })
      })
    ])
    const incoming: MessageStream<never, never> = {
      send: () => true,
      end: noop,
      pause: noop,
      resume: noop,
      handle: noop,
      destroy: (why) => reasons.push(why)
    }
    const caller = { node: '', peer: '127.0.0.1:1', signal: new AbortController().signal } as Caller
    if (handler?.kind === 'stream') handler.run(incoming, caller)
    await timers.settle()
    return { reported, reasons }
  }

  it('reports an error in the check of the credentials, and keeps its text from the client', async () => {
    expect(await open({ withHeader: () => Promise.reject(bug) })).to.deep.equal({
      reported: [bug],
      reasons: [INTERNAL]
    })
  })

  it('contains an error after the check', async () => {
    const withHeader = () => Promise.resolve({ user: 'alice', expiresMs: Infinity })
    expect(
      await open({
        withHeader,
        whileValid: () => {
          throw bug
        }
      })
    ).to.deep.equal({ reported: [bug], reasons: [INTERNAL] })
  })

  it('does not report wrong credentials', async () => {
    expect(
      await open({ withHeader: () => Promise.reject(weirError('SASL_AUTHENTICATION_FAILED', 'wrong')) })
    ).to.deep.equal({ reported: [], reasons: ['wrong'] })
  })
})
