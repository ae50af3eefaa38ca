// Tests how a broker divides an admin request into parts, and what it reports when a part fails.

import { expect } from 'chai'

import type { AdminCalls } from '../../../../../broker/cluster/admin-calls.ts'
import { splitCalls } from '../../../../../broker/cluster/split-calls.ts'
import { weirError } from '../../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'
import type { CreateTopicsRequest } from '../../../../../src/lib/rpc/messages.ts'
import { okStatus } from '../../../../../src/lib/rpc/status-codec.ts'
import { numbered } from '../../../../support/admin-requests.ts'
import { failureOf } from '../../../../support/failures.ts'

async function create(count: number, { partitions = 1, value = '', failingPart = 0 } = {}) {
  const parts: CreateTopicsRequest[] = []
  const createTopics: AdminCalls['createTopics'] = (request) =>
    parts.push(request) === failingPart
      ? Promise.reject(weirError('REQUEST_TIMED_OUT', 'no active controller'))
      : Promise.resolve({ topics: request.topics.map((topic) => ({ ...topic, topicId: '', status: okStatus })) })
  const calls = splitCalls({ calls: { createTopics } as AdminCalls, image: () => EMPTY_IMAGE, random: seededRandom(1) })
  const topics = numbered('t', count).map((name) => ({
    name,
    partitions,
    replicationFactor: 1,
    configs: [{ key: 'k', value }],
    assignment: []
  }))
  const response = await calls.createTopics(
    { topics, validateOnly: false, requestId: '' },
    { principal: ANONYMOUS, timeoutMs: 1_000 }
  )
  return { parts, sizes: parts.map((part) => part.topics.length), results: response.topics }
}

describe('the parts of an admin request', () => {
  it('are limited by items, partitions and size', async () => {
    expect((await create(2_001)).sizes).to.deep.equal([1_000, 1_000, 1])
    expect((await create(201, { partitions: 10 })).sizes).to.deep.equal([200, 1])
    expect((await create(2, { partitions: 10_000 })).sizes).to.deep.equal([1, 1])
    expect((await create(20, { value: 'v'.repeat(30_000) })).sizes).to.deep.equal([17, 3])
  })

  it('have distinct request ids, and announce further parts', async () => {
    const { parts } = await create(2_001)
    expect(new Set(parts.map(({ requestId }) => requestId)).size).to.equal(3)
    expect(parts.map(({ hasMore }) => hasMore)).to.deep.equal([true, true, undefined])
  })

  it('stop at a failure, and keep the earlier results', async () => {
    const { results, sizes } = await create(2_001, { failingPart: 2 })
    expect(sizes).to.have.length(2)
    expect(results.map(({ name, status }) => `${name} ${status!.name}`)).to.deep.equal(
      numbered('t', 2_001).map((name, index) => `${name} ${index < 1_000 ? 'NONE' : 'REQUEST_TIMED_OUT'}`)
    )
    expect(await failureOf(create(2_001, { failingPart: 1 }))).to.include({ name: 'REQUEST_TIMED_OUT' })
  })
})
