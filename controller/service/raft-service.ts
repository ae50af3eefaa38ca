// The gRPC service that receives Raft messages from other controllers.

import { stream, type Handler } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { RaftTransport } from '../quorum/raft-transport.ts'

export function raftService(transport: RaftTransport): readonly Handler[] {
  return [
    stream(methods.raft.exchange, (incoming) => {
      transport.accept(incoming)
    })
  ]
}
