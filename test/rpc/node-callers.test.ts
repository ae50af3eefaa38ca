// Services for nodes only, where certificates say who calls.

import { expect } from 'chai'

import type { Caller, Handler, MessageStream, StreamHandlers } from '../../src/ports.ts'
import { stream, unary } from '../../src/ports.ts'
import { forNodesOnly } from '../../src/rpc/node-callers.ts'
import { methods } from '../../src/rpc/protos.ts'

type Call = (request: unknown, caller: Partial<Caller>) => Promise<unknown>
type Open = (stream: Partial<MessageStream<unknown, unknown>>, caller: Partial<Caller>) => void

describe('services for nodes only', () => {
  const senderOf = ({ replicaId }: { readonly replicaId?: number }) => replicaId

  /** `ok`, or why a caller with this certificate is refused. */
  async function call(node: string | undefined, replicaId?: number): Promise<string> {
    const [handler] = forNodesOnly('broker', senderOf, [
      unary(methods.replica.knownEpoch, () => Promise.resolve({ leaderEpoch: 1 }))
    ])
    try {
      await (handler!.run as unknown as Call)({ replicaId }, { node })
      return 'ok'
    } catch (error) {
      return (error as Error).message
    }
  }

  it('are closed to clients, to other kinds of nodes, and to nodes that speak for others', async () => {
    expect([await call('broker-1'), await call('broker-1', 1)]).to.deep.equal(['ok', 'ok'])
    expect(await call('')).to.include('that of no node, not of a broker')
    expect(await call('controller-1')).to.include('that of controller-1, not of a broker')
    expect(await call('broker-1', 12)).to.include('that of broker-1, not of broker 12')
  })

  it('are open to everybody where nobody needs a certificate', async () => {
    expect(await call(undefined, 5)).to.equal('ok')
  })

  it('end a stream at the first message in the name of another node', () => {
    const got: unknown[] = []
    const [handler]: readonly Handler[] = forNodesOnly('broker', senderOf, [
      stream(methods.replica.fetchStream, (incoming) => {
        incoming.handle({
          message: (message) => {
            got.push(message)
          },
          close: () => {
            /* not here */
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
    ;(handler!.run as unknown as Open)(incoming, { node: 'broker-1' })
    handlers!.message({ replicaId: 1 })
    expect([got.length, reason]).to.deep.equal([1, ''])
    handlers!.message({ replicaId: 2 })
    expect([got.length, reason]).to.deep.equal([
      1,
      'the certificate of the caller is that of broker-1, not of broker 2'
    ])
  })
})
