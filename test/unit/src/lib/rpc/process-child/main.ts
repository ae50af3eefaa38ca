// The child process of process.test.ts. It prints nothing on success.

import { assert } from '../../../../../../src/lib/base/assert.ts'
import { NetworkError, stream, unary } from '../../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../../src/lib/rpc/grpc-network.ts'
import { methods } from '../../../../../../src/lib/rpc/protos.ts'

const network = grpcNetwork()
const METHOD = methods.data.listOffsets

async function closesAll(): Promise<void> {
  const listener = await network.listen('127.0.0.1:0', [
    unary(METHOD, () => Promise.resolve({ partitions: [] })),
    stream(methods.data.produceStream, (end) => {
      end.handle({ message: () => {}, close: () => {} })
    })
  ])
  const peer = network.dial(listener.address)
  await peer.call(METHOD, { partitions: [] }, 60_000)
  const open = peer.open(methods.data.produceStream)
  const closed = new Promise<void>((resolve) => {
    open.handle({
      message: () => {},
      close: () => {
        resolve()
      }
    })
  })
  const unreachable = network.dial('127.0.0.1:1')
  await unreachable.call(METHOD, { partitions: [] }, 60_000).catch((error: unknown) => {
    assert(error instanceof NetworkError, 'a call to port 1 must fail')
  })
  unreachable.close()
  peer.close()
  await closed
  await listener.close(60_000)
}

await closesAll()
