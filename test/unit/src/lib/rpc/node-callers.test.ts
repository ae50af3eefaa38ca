// Tests that inter-node services are restricted to nodes when certificates are required.

import { expect } from 'chai'

import type { Caller, Handler, MessageStream, StreamHandlers } from '../../../../../src/lib/ports.ts'
import { stream, unary } from '../../../../../src/lib/ports.ts'
import { forNodesOnly } from '../../../../../src/lib/rpc/node-callers.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'

type UnaryHandler = (request: unknown, caller: Partial<Caller>) => Promise<unknown>
type StreamOpener = (stream: Partial<MessageStream<unknown, unknown>>, caller: Partial<Caller>) => void

describe('inter-node services', () => {
  const senderOf = ({ replicaId }: { readonly replicaId?: number }) => replicaId

  /** Calls the service with the identity `node`. Returns `ok`, or the reason why the call was rejected. */
  async function call(node: string | undefined, replicaId?: number): Promise<string> {
    const [handler] = forNodesOnly('broker', senderOf, [
      unary(methods.replica.knownEpoch, () => Promise.resolve({ leaderEpoch: 1 }))
    ])
    try {
      await (handler!.run as unknown as UnaryHandler)({ replicaId }, { node })
      return 'ok'
    } catch (error) {
      return (error as Error).message
    }
  }

  it('reject clients, the wrong kind of node, and nodes that claim another id', async () => {
    expect([await call('broker-1'), await call('broker-1', 1)]).to.deep.equal(['ok', 'ok'])
    expect(await call('')).to.include('of a broker, but the caller is not a node')
    expect(await call('controller-1')).to.include('of a broker, but the caller is controller-1')
    expect(await call('broker-1', 12)).to.include('of broker 12, but the caller is broker-1')
  })

  it('accept any caller when certificates are not required', async () => {
    expect(await call(undefined, 5)).to.equal('ok')
  })

  it('destroy a stream at the first message that claims another node id', () => {
    const received: unknown[] = []
    const [handler]: readonly Handler[] = forNodesOnly('broker', senderOf, [
      stream(methods.replica.fetchStream, (incoming) => {
        incoming.handle({
          message: (message) => {
            received.push(message)
          },
          close: () => {
            // This test ignores the close event.
          }
        })
      })
    ])
    let handlers: StreamHandlers<unknown> | undefined
    let reason = ''
    const incoming = {
      handle: (given: StreamHandlers<unknown>) => {
        handlers = given
      },
      destroy: (why: string) => {
        reason = why
      }
    }
    ;(handler!.run as unknown as StreamOpener)(incoming, { node: 'broker-1' })
    handlers!.message({ replicaId: 1 })
    expect([received.length, reason]).to.deep.equal([1, ''])
    handlers!.message({ replicaId: 2 })
    expect([received.length, reason]).to.deep.equal([
      1,
      'expected the certificate of broker 2, but the caller is broker-1'
    ])
  })
})
