// Tests the pacing of a large gRPC offset commit.

import { expect } from 'chai'

import { groupService, type GroupServiceDependencies } from '../../../../broker/listener/grpc/group-service.ts'
import { ok } from '../../../../src/lib/base/error-code.ts'
import type { Caller } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'

async function stepsOfCommit(length: number): Promise<string[]> {
  const steps: string[] = []
  const soon = (run: () => void) => {
    steps.push('yield')
    run()
  }
  const commit = ({ offsets }: { offsets: unknown[] }) => {
    steps.push(`commit ${offsets.length}`)
    return Promise.resolve(ok([]))
  }
  const handlers = groupService({ timers: { soon }, groups: { commit } } as unknown as GroupServiceDependencies)
  const handler = handlers.find(({ method }) => method.path === methods.groups.commitOffsets.path)
  const partitions = Array.from({ length }, (_, partition) => ({ topic: 't', partition, offset: 0, metadata: '' }))
  if (handler?.kind === 'unary')
    await handler.run({ group: 'g', memberId: '', partitions } as never, { forwarded: {} } as unknown as Caller)
  return steps
}

describe('a gRPC offset commit', () => {
  it('gets its own slice only if it is large, and stays atomic', async () => {
    expect(await stepsOfCommit(2_000)).to.deep.equal(['commit 2000'])
    expect(await stepsOfCommit(10_000)).to.deep.equal(['yield', 'commit 10000'])
  })
})
