// A worker thread that measures the cost of assigning 10,000 partitions in each scenario. The cost is counted in steps.
// Each execution of a code block, as reported by V8 coverage, is one step. Copying an element into or out of a Set is
// also one step. V8 covers only code that is compiled after coverage is enabled, so this file runs in its own thread
// and uses dynamic imports.

import { Session } from 'node:inspector/promises'
import { parentPort } from 'node:worker_threads'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'

const PARTITIONS = 10_000

/** The number of steps per partition, keyed by scenario name. */
export type StepsPerPartition = Record<string, number>

interface Shape {
  readonly topics: number
  /**
   * `existing` is the number of members that initially share the partitions. `joining` is the number of new members.
   */
  readonly existing: number
  readonly joining: number
  /** The topics that each member subscribes to. Default: every topic. */
  readonly subscription?: (member: number, topicIds: readonly string[]) => readonly string[]
}

const SHAPES: Readonly<Record<string, Shape>> = {
  'a second member joins': { topics: 1, existing: 1, joining: 1 },
  'a second member joins, 10,000 topics': { topics: 10_000, existing: 1, joining: 1 },
  '1,000 members join an empty group': { topics: 1, existing: 0, joining: 1_000 },
  '1,000 members join one': { topics: 10, existing: 1, joining: 1_000 },
  '500 members join 500, 10,000 topics': { topics: 10_000, existing: 500, joining: 500 },
  '1,000 members with two subscriptions join two': {
    topics: 100,
    existing: 2,
    joining: 1_000,
    subscription: (member, all) => all.slice(0, member % 2 === 0 ? 100 : 1)
  },
  '500 members join 500, 100 overlapping subscriptions': {
    topics: 100,
    existing: 500,
    joining: 500,
    subscription: (member, all) => all.slice(member % 100, (member % 100) + 2)
  },
  '500 members join 500, each on a random half of 100 topics': {
    topics: 100,
    existing: 500,
    joining: 500,
    subscription: randomTopics(2)
  },
  '500 members join 500, each on a random tenth of 100 topics': {
    topics: 100,
    existing: 500,
    joining: 500,
    subscription: randomTopics(10)
  },
  '1,000 members with ten topics each join one with all': {
    topics: 10_000,
    existing: 1,
    joining: 1_000,
    subscription: (member, all) => (member === 0 ? all : all.slice(10 * member - 10, 10 * member))
  }
}

/** Returns a subscription function that picks each topic with a probability of 1 / `oneIn`. */
function randomTopics(oneIn: number): NonNullable<Shape['subscription']> {
  const random = seededRandom(1)
  return (_member, all) => all.filter(() => random.below(oneIn) === 0)
}

const session = new Session()
session.connect()
await session.post('Profiler.enable')
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })
let setElements = 0
globalThis.Set = class<T> extends Set<T> {
  override add(value: T): this {
    setElements++
    return super.add(value)
  }
  override [Symbol.iterator]() {
    setElements += this.size
    return super[Symbol.iterator]()
  }
}
const { ASSIGNORS } = await import('../../../../broker/group/consumer/assignor-registry.ts')
const { settleMembers, TestMember } = await import('./consumer-test-member.ts')
const { CoordinatorFixture } = await import('./coordinator-fixture.ts')

const stepsPerPartition: StepsPerPartition = {}

async function count(scenario: string, run: () => unknown): Promise<void> {
  await session.post('Profiler.takePreciseCoverage')
  setElements = 0
  await run()
  const { result } = await session.post('Profiler.takePreciseCoverage')
  const steps = result
    .filter(({ url }) => /\/broker\/group\/|\/src\/lib\/base\/(heap|maps)\./.test(url))
    .flatMap(({ functions }) => functions.flatMap(({ ranges }) => ranges))
    .reduce((sum, range) => sum + range.count, setElements)
  stepsPerPartition[scenario] = Math.ceil(steps / PARTITIONS)
}

for (const [name, assign] of ASSIGNORS) {
  for (const [title, { existing, joining, subscription, topics }] of Object.entries(SHAPES)) {
    const topicIds = Array.from({ length: topics }, (_, index) => `t${index}`)
    const members = Array.from({ length: existing + joining }, (_, index) => ({
      id: `m${index}`,
      instanceId: null,
      topicIds: subscription?.(index, topicIds) ?? topicIds,
      previous: []
    }))
    const previous = assign(members.slice(0, existing), () => PARTITIONS / topics)
    await count(`${name}: ${title}`, () =>
      assign(
        members.map((member) => ({ ...member, previous: previous.get(member.id) ?? [] })),
        () => PARTITIONS / topics
      )
    )
  }
}

const TOPICS = 1_000
const fixture = await new CoordinatorFixture().start()
for (let topic = 0; topic < TOPICS; topic++) fixture.setTopic(`t${topic}`, PARTITIONS / TOPICS)
const members = Array.from(
  { length: 500 },
  (_, index) => new TestMember(fixture, `m${index}`, { subscribedTopicNames: [], subscribedTopicRegex: 't.*' })
)
await fixture.time.result(members[0]!.join())
for (const member of members.slice(1)) await fixture.time.result(member.join())
await fixture.time.advance(1_000)
await settleMembers(members)
await fixture.time.advance(1_000)
await count('coordinator: one of 500 members leaves, and the others reconcile', async () => {
  await members.pop()!.leave()
  await settleMembers(members)
})
const { epoch, id } = members[0]!
await fixture.groups.commit({
  groupId: 'g',
  memberId: id,
  groupInstanceId: null,
  generationIdOrMemberEpoch: epoch,
  retentionTimeMs: -1,
  offsets: Array.from({ length: PARTITIONS }, (_, index) => ({
    topic: `t${index % TOPICS}`,
    partition: Math.floor(index / TOPICS),
    offset: 1,
    leaderEpoch: -1,
    metadata: ''
  }))
})
await count('coordinator: checks the offsets of the group for expiry', async () => {
  for (let elapsedMs = 0; elapsedMs < 600_000; elapsedMs += 40_000) {
    await fixture.time.advance(40_000)
    for (const member of members) await member.send({})
  }
})
fixture.close()

parentPort!.postMessage(stepsPerPartition)
