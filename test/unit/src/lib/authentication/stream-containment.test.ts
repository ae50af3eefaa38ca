// Tests the wrapper that authenticates a stream. An internal error is reported and closes only that stream.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { weirError } from '../../../../../src/lib/base/error-code.ts'
import { requireAuthentication } from '../../../../../src/lib/authentication/grpc-authentication.ts'
import type { Authenticator } from '../../../../../src/lib/authentication/authenticator.ts'
import { stream, type Caller, type MessageStream } from '../../../../../src/lib/ports.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

describe('stream authentication', () => {
  const bug = new TypeError('a bug')
  const INTERNAL = 'an internal error occurred: see the server log for details'

  async function open(
    authenticator: Partial<Authenticator>,
    whenSent = noop
  ): Promise<{ reported: unknown[]; reasons: string[] }> {
    const timers = new FakeTime()
    const reported: unknown[] = []
    const reasons: string[] = []
    const [handler] = requireAuthentication(
      { timers, onInternalError: (error) => reported.push(error) },
      authenticator as Authenticator,
      [
        stream(methods.data.fetchStream, (incoming) => {
          incoming.handle({ message: noop, close: noop })
          incoming.send({ partitions: [] }, whenSent)
        })
      ]
    )
    const incoming: MessageStream<never, never> = {
      send: (_message, sent) => {
        sent?.()
        return true
      },
      end: noop,
      pause: noop,
      resume: noop,
      handle: noop,
      destroy: (why) => reasons.push(why as string)
    }
    const caller = { node: '', peer: '127.0.0.1:1', signal: new AbortController().signal } as Caller
    if (handler?.kind === 'stream') handler.run(incoming, caller)
    await timers.settle()
    return { reported, reasons }
  }

  it('reports an internal error during credential verification without revealing it to the client', async () => {
    expect(await open({ authenticateHeader: () => Promise.reject(bug) })).to.deep.equal({
      reported: [bug],
      reasons: [INTERNAL]
    })
  })

  it('reports an internal error that occurs after credential verification', async () => {
    const authenticateHeader = () => Promise.resolve({ user: 'alice', expiresMs: Infinity })
    expect(
      await open({
        authenticateHeader,
        watchSession: () => {
          throw bug
        }
      })
    ).to.deep.equal({ reported: [bug], reasons: [INTERNAL] })
  })

  it('tells the handler when it can reuse the buffers of a message', async () => {
    let calls = 0
    const authenticateHeader = () => Promise.resolve({ user: 'alice', expiresMs: Infinity })
    await open({ authenticateHeader, watchSession: () => noop }, () => {
      calls++
    })
    expect(calls).to.equal(1)
  })

  it('does not report invalid credentials as an internal error', async () => {
    expect(
      await open({ authenticateHeader: () => Promise.reject(weirError('SASL_AUTHENTICATION_FAILED', 'wrong')) })
    ).to.deep.equal({ reported: [], reasons: ['wrong'] })
  })
})
