// Serves the `Groups.Join` gRPC stream. It passes incoming messages to a `StreamMember`, and sends that member's
// messages to the client.

import { fault } from '../../../src/lib/base/error-code.ts'
import { streamBoundary, type BoundaryDependencies } from '../../../src/lib/error-boundary.ts'
import type { Caller, MessageStream } from '../../../src/lib/ports.ts'
import type { JoinRequest, JoinResponse } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'
import type { StreamMemberRegistry } from '../../group/stream/stream-member-registry.ts'
import type { StreamMember } from '../../group/stream/stream-member.ts'
import type { MemberStream } from '../../group/stream/stream-messages.ts'

export function serveJoinStream(
  deps: BoundaryDependencies,
  members: StreamMemberRegistry,
  incoming: MessageStream<JoinResponse, JoinRequest>,
  caller: Caller
): void {
  const boundary = streamBoundary(deps, methods.groups.join.path, incoming)
  const stream: MemberStream = {
    send: ({ fault: error, ...update }) => incoming.send({ ...update, status: statusOf(error) }),
    end: () => {
      incoming.end()
    }
  }
  let member: StreamMember | undefined
  incoming.handle({
    message: ({ confirm, heartbeat, join }) => {
      if (member === undefined && join !== null && join !== undefined) {
        member = members.join({ join, stream, caller }, boundary)
      } else if (member !== undefined && typeof confirm === 'number') {
        member.confirm(confirm)
      } else if (member !== undefined && typeof heartbeat === 'number') {
        member.heartbeat(heartbeat)
      } else {
        incoming.destroy(
          fault('INVALID_REQUEST', 'expected `join` as the first message, followed only by `confirm` or `heartbeat`')
        )
      }
    },
    drain: () => {
      member?.onDrain()
    },
    end: () => {
      if (member === undefined) incoming.end()
      else member.leave()
    },
    close: () => {
      member?.onClose()
    }
  })
}
