// Tests how a broker splits and orders its changes to a mirror, and waits for their metadata.

import { expect } from 'chai'

import type { ControllerLink } from '../../../broker/cluster/controller-link.ts'
import { mirrorCalls } from '../../../broker/features/mirror/mirror-calls.ts'
import { fault } from '../../../src/lib/base/error-code.ts'
import { systemRandom } from '../../../src/lib/os/system.ts'
import type { AlterMirrorRequest } from '../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { READS } from '../src/lib/metadata/samples.ts'
import { sourceTopic } from './state/mirror-cluster.ts'

const OPTIONS = { timeoutMs: 1_000 }
const REFUSED = fault('POLICY_VIOLATION', 'refused')

/** The controller refuses the topics and ACLs that are named `bad`. */
function start() {
  const time = new FakeTime()
  const image = { offset: 7 }
  const requests: AlterMirrorRequest[] = []
  const call = (_method: unknown, request: AlterMirrorRequest) => {
    requests.push(request)
    const names =
      request.syncTopics?.topics.map(({ name }) => name) ?? request.syncAcls?.add.map((acl) => acl.resourceName)
    const statuses = (names ?? []).map((name) => statusOf(name === 'bad' ? REFUSED : undefined))
    return Promise.resolve({ metadataOffset: 7, statuses })
  }
  const link = { call } as unknown as ControllerLink
  const ports = { clock: time, timers: time, random: systemRandom() }
  const calls = mirrorCalls({ ...ports, link, brokerId: 1, brokerEpoch: () => 1, image: () => image })
  return { calls, image, requests }
}

describe("a broker's changes to a mirror", () => {
  it('split long lists of topics, and keep the order of their errors', async () => {
    const { calls, requests } = start()
    const small = Array.from({ length: 250 }, (_, index) => sourceTopic(`t${index}`))
    const topics = [...small, sourceTopic('bad', new Array<number>(10_000).fill(0)), sourceTopic('last')]
    const { faults } = await calls.syncTopics('m', { managerEpoch: 1, topics }, OPTIONS)
    expect(requests.map(({ syncTopics }) => syncTopics!.topics.length)).to.deep.equal([200, 50, 1, 1])
    expect(faults.findIndex(Boolean)).to.equal(250)
  })

  it('grant nothing if a DENY could not be copied', async () => {
    const { calls, requests } = start()
    const deny = { ...READS, resourceName: 'bad', permission: 'DENY' } as const
    const { faults } = await calls.syncAcls('m', { managerEpoch: 1, add: [READS, deny], remove: [] }, OPTIONS)
    expect(requests.map(({ syncAcls }) => syncAcls!.add)).to.deep.equal([[deny]])
    expect(faults.map((error) => error?.message)).to.deep.equal(['refused', 'refused'])
  })

  it("have separate request ids within one client's request", async () => {
    const { calls, requests } = start()
    await calls.setPaused('m', { paused: false }, { ...OPTIONS, requestId: 'r' })
    await calls.resumeTopics('m', { topics: [] }, { ...OPTIONS, requestId: 'r' })
    expect(requests[0]!.requestId).not.to.equal(requests[1]!.requestId)
  })

  it("do not succeed before the broker's metadata has them", async () => {
    const { calls, image } = start()
    image.offset = 6
    expect(await calls.setPaused('m', { paused: true }, { timeoutMs: 0 }).catch(String)).to.include('did not catch up')
  })
})
