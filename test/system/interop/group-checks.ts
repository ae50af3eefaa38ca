// Defines the consumer group tests that every client must pass. A test is skipped if it requires a capability that the
// client lacks.

import { expect } from 'chai'
import { setTimeout as sleep } from 'node:timers/promises'

import type { Capability } from './clients.ts'
import type { ClusterUnderTest } from './cluster-under-test.ts'
import { Copier } from './copier.ts'
import type { CopyCommand, JoinCommand, PollResult, ClientProgram } from './program.ts'
import { within } from './within.ts'

export const PARTITIONS = 6
const PER_PARTITION = 5
const POLL_MS = 300
const SLOW_POLL_MS = 2_000
const POLL_RECORDS = 1_000
/** Longer than the consumer protocol's session timeout, which the broker controls (45 s in Kafka). */
const SETTLE_MS = 60_000
/** The session timeout of static members, which is longer than a client takes to start. */
const STATIC_SESSION_MS = 30_000
/**
 * The session timeout of clients that copy records from one topic to another: three default heartbeat intervals plus a
 * margin.
 */
const LOOP_SESSION_MS = 10_000

export interface GroupCheckContext {
  readonly cluster: ClusterUnderTest
  /** A name that is unique to this check, used for its topic and group. */
  readonly name: string
  /** Returns a running client program for the exclusive use of this check. */
  readonly start: () => ClientProgram
  readonly lacks: readonly Capability[]
}

export interface GroupCheck {
  readonly name: string
  readonly needs: readonly Capability[]
  readonly run: (context: GroupCheckContext) => Promise<void>
}

/** A consumer group on one topic. It tracks the records that its members have consumed. */
export class GroupUnderTest {
  readonly members: ClientProgram[] = []
  /** The number of records written to each partition. */
  written = 0
  readonly #context: Pick<GroupCheckContext, 'cluster' | 'name'>
  readonly #settings: Partial<JoinCommand>
  readonly #read = new Set<string>()

  constructor(context: Pick<GroupCheckContext, 'cluster' | 'name'>, settings: Partial<JoinCommand> = {}) {
    this.#context = context
    this.#settings = settings
  }

  async join(member: ClientProgram, settings: Partial<JoinCommand> = {}): Promise<void> {
    const { name } = this.#context
    await member.join({ group: name, topics: [name], ...this.#settings, ...settings })
    this.members.push(member)
  }

  kill(member: ClientProgram): void {
    this.members.splice(this.members.indexOf(member), 1)
    member.kill()
  }

  /** Resolves when every member has at least one partition and every partition has exactly one owner. */
  async settled(): Promise<readonly PollResult[]> {
    let polled: readonly PollResult[] = []
    await within(SETTLE_MS, async () => {
      polled = await this.#poll()
      const assigned = polled.map((one) => one.assigned)
      const isShared =
        assigned.every(({ length }) => length > 0) &&
        assigned.flat().length === PARTITIONS &&
        new Set(assigned.flat()).size === PARTITIONS
      return isShared ? undefined : `the assignment has not converged: ${JSON.stringify(assigned)}`
    })
    return polled
  }

  /** Writes to each partition, and resolves when the members have read everything. */
  async processes(): Promise<void> {
    const { cluster, name } = this.#context
    const written = await cluster.write(name, PARTITIONS, PER_PARTITION)
    this.written += PER_PARTITION
    await within(SETTLE_MS, async () => {
      await this.#poll()
      const missing = written.filter((value) => !this.#read.has(value))
      return missing.length === 0 ? undefined : `${missing.length} of ${written.length} records have not been consumed`
    })
  }

  /**
   * Polls all members. In some clients a poll blocks until the rebalance completes, so the other members keep polling
   * in the meantime.
   */
  #poll(): Promise<readonly PollResult[]> {
    const waiting = new Set(this.members)
    const slowMs = performance.now() + SLOW_POLL_MS
    const pollOnce = async (member: ClientProgram) => {
      const polled = await member.poll(POLL_RECORDS, POLL_MS).finally(() => waiting.delete(member))
      for (const { value } of polled.records) this.#read.add(textOf(value))
      return polled
    }
    return Promise.all(
      this.members.map(async (member) => {
        let polled = await pollOnce(member)
        while (waiting.size > 0) {
          if (performance.now() < slowMs) await sleep(10)
          else polled = await pollOnce(member)
        }
        return polled
      })
    )
  }
}

const textOf = (base64: string | null) => Buffer.from(base64 ?? '', 'base64').toString()

/** Starts two members, adds a third, and then kills the third. Checks that all records are consumed at each stage. */
async function members(context: GroupCheckContext, settings: Partial<JoinCommand> = {}): Promise<void> {
  const { cluster, name, start } = context
  await cluster.createTopic(name, PARTITIONS)
  const group = new GroupUnderTest(context, { autoCommit: true, ...settings })
  const first = start()
  const second = start()
  const third = start()
  await Promise.all([group.join(first), group.join(second)])
  await group.settled()
  await group.processes()
  await group.join(third)
  await group.settled()
  await group.processes()
  group.kill(third)
  await group.settled()
  await group.processes()
}

/** Checks that a restarted static member gets its partitions back, and that the other member is not affected. */
async function staticMembers(context: GroupCheckContext): Promise<void> {
  const { cluster, name, start } = context
  await cluster.createTopic(name, PARTITIONS)
  const group = new GroupUnderTest(context, { sessionMs: STATIC_SESSION_MS })
  const restarted = start()
  await group.join(start(), { instance: `${name}-a` })
  await group.join(start(), { instance: `${name}-b` })
  const before = await group.settled()
  const killed = group.members[1]!
  group.kill(killed)
  // Wait for the process to exit, because its instance id is not released while it has an open connection.
  await killed.close()
  await group.join(restarted, { instance: `${name}-b` })
  const after = await group.settled()
  expect(after.map(({ assigned }) => assigned)).to.deep.equal(before.map(({ assigned }) => assigned))
  expect(after[0]!.revoked, 'partitions revoked from the other member').to.equal(before[0]!.revoked)
}

/** Checks that a cooperative rebalance revokes only as many partitions as the new member receives. */
async function cooperative(context: GroupCheckContext): Promise<void> {
  const { cluster, name, start } = context
  await cluster.createTopic(name, PARTITIONS)
  const group = new GroupUnderTest(context, { cooperative: true })
  const first = start()
  const second = start()
  const third = start()
  await Promise.all([group.join(first), group.join(second)])
  const before = await group.settled()
  await group.join(third)
  const after = await group.settled()
  const revoked = (polled: readonly PollResult[]) => polled[0]!.revoked + polled[1]!.revoked
  expect(revoked(after) - revoked(before)).to.equal(after[2]!.assigned.length)
}

/** Polls until `count` records have been received. */
async function readBy(member: ClientProgram, count: number): Promise<PollResult['records']> {
  const records: PollResult['records'][number][] = []
  await within(SETTLE_MS, async () => {
    records.push(...(await member.poll(count - records.length, POLL_MS)).records)
    return records.length >= count ? undefined : `received ${records.length} of ${count} records`
  })
  return records
}

/** Checks that a manually committed offset can be fetched, and that the group resumes from it. */
async function commits({ cluster, name, start, lacks }: GroupCheckContext): Promise<void> {
  await cluster.createTopic(name)
  const group = name
  const topic = name
  const member = start()
  const offset = 3
  const metadata = lacks.includes('commit metadata') ? '' : 'up to here'
  await cluster.write(topic, 1, PER_PARTITION)
  await member.join({ group, topics: [topic] })
  await readBy(member, PER_PARTITION)
  await member.commit(group, topic, 0, offset, metadata)
  const committed = await member.committed(group, topic, 0)
  expect({ offset: committed.offset, metadata: committed.metadata ?? '' }).to.deep.equal({ offset, metadata })
  await member.leave()
  await member.join({ group, topics: [topic] })
  const [next] = await readBy(member, 1)
  expect(next!.offset).to.equal(offset)
}

/** Checks that a group without committed offsets starts according to its members' offset reset policy. */
async function resets({ cluster, name, start }: GroupCheckContext): Promise<void> {
  await cluster.createTopic(name)
  const member = start()
  const old = await cluster.write(name, 1, PER_PARTITION)
  await member.join({ group: `${name}-earliest`, topics: [name], reset: 'earliest' })
  expect((await readBy(member, old.length)).map(({ value }) => textOf(value))).to.deep.equal(old)
  await member.leave()

  await member.join({ group: `${name}-latest`, topics: [name], reset: 'latest' })
  let first: string | undefined
  const written: string[] = []
  // Keep producing, because records written before the member has looked up the log end offset are skipped.
  await within(SETTLE_MS, async () => {
    written.push(...(await cluster.write(name, 1, 1)))
    const { records } = await member.poll(1, POLL_MS)
    first = records.length === 0 ? undefined : textOf(records[0]!.value)
    return first === undefined ? 'no record received' : undefined
  })
  expect(written).to.include(first)
}

/**
 * Checks that a member with auto-commit resumes from the group's offset and consumes all records. After the member has
 * left, the committed offset must cover all of those records.
 */
export async function resumes({ cluster, name, start }: GroupCheckContext): Promise<void> {
  const from = Math.max(0, await cluster.committed(name, name))
  const written = await cluster.write(name, 1, PER_PARTITION)
  const member = start()
  await member.join({ group: name, topics: [name], autoCommit: true })
  const records = [...(await readBy(member, 1))]
  // If the previous client's check failed, its unread records come first. Keep reading up to the last new record.
  while (textOf(records.at(-1)!.value) !== written.at(-1)) records.push(...(await readBy(member, 1)))
  await member.leave()
  expect(records.map(({ offset }) => offset)).to.deep.equal(records.map((_, index) => from + index))
  expect(await cluster.committed(name, name)).to.equal(from + records.length)
}

/**
 * Runs a transactional consume-transform-produce loop while records are being produced. A second member joins, and then
 * the first is killed and restarted. Every record must be copied exactly once, in partition order.
 */
async function transactionalLoop({ cluster, name, start }: GroupCheckContext, protocol: CopyCommand['protocol']) {
  const output = `${name}-output`
  await cluster.createTopic(name, PARTITIONS)
  await cluster.createTopic(output)
  const copiers = [new Copier(start), new Copier(start)] as const
  const join = (index: 0 | 1) => {
    copiers[index].start({
      group: name,
      topic: name,
      to: output,
      transactionalId: `${name}-${index}`,
      protocol,
      sessionMs: LOOP_SESSION_MS
    })
  }
  const written: string[] = []
  const whileWriting = (reason: () => Promise<string | undefined>) =>
    within(SETTLE_MS, async () => {
      written.push(...(await cluster.write(name, PARTITIONS, 1)))
      await sleep(POLL_MS)
      const unmet = await reason()
      return unmet && `${unmet}; errors: ${copiers.flatMap(({ errors }) => errors).join('; ')}`
    })
  const hasCommitted = async (records: number) => {
    const offsets = Object.values(await cluster.committedOffsets(name, name))
    return Math.min(...offsets) >= records / PARTITIONS ? undefined : `the group has committed ${offsets.join()}`
  }
  const progresses = () => {
    const target = written.length + PER_PARTITION * PARTITIONS
    return whileWriting(() => hasCommitted(target))
  }
  try {
    await Promise.all(copiers.map((copier) => copier.ready()))
    join(0)
    await progresses()
    join(1)
    await whileWriting(async () =>
      (await cluster.producersOf(output)) > 1 ? undefined : 'only one member has produced'
    )
    await progresses()
    copiers[0].restart()
    await progresses()
    await within(SETTLE_MS, () => hasCommitted(written.length))
    const copies = (await cluster.committedRecords(output)).map(({ value }) => textOf(value))
    const byPartition = (values: readonly string[]) => [...values].sort((a, b) => parseInt(a) - parseInt(b))
    expect(byPartition(copies)).to.deep.equal(byPartition(written))
  } finally {
    for (const copier of copiers) copier.stop()
  }
}

export const GROUP_CHECKS: readonly GroupCheck[] = [
  { name: 'members', needs: [], run: members },
  { name: 'KIP-848', needs: ['consumer protocol'], run: (context) => members(context, { protocol: 'consumer' }) },
  { name: 'static', needs: ['static members'], run: staticMembers },
  { name: 'cooperative', needs: ['cooperative rebalances'], run: cooperative },
  { name: 'commit', needs: ['manual commits'], run: commits },
  { name: 'reset', needs: [], run: resets },
  { name: 'loop', needs: ['transactions'], run: (context) => transactionalLoop(context, 'classic') },
  {
    name: 'loop-848',
    needs: ['transactions', 'consumer protocol', 'transactions in the consumer protocol'],
    run: (context) => transactionalLoop(context, 'consumer')
  }
]
