// Rolls a topic back under groups of two Kafka consumers, which also subscribe to a topic with steady traffic.

import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../../src/client/index.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { killChild, startChild } from '../../interop/child-processes.ts'
import { within } from '../../interop/within.ts'

const MEMBERS = 2
const PARTITIONS = 2
const RECORDS_AT_POINT = 30
/** Above 0, so that a member that resumes by its reset policy is noticed. */
const RESTORED_OFFSET = 10
const RECORDS_AFTER_ROLLBACK = 20
const TRAFFIC_INTERVAL_MS = 250
const WAIT_MS = 60_000
const STDERR_TAIL = 1_000
/** The directory for the clients' debug logs, if they are wanted. */
export const CLIENT_LOGS = process.env['CLIENT_LOGS']

export interface Scenario {
  readonly topic: string
  /** The records that each partition gets after the point. */
  readonly discarded: number
  /** If true, the rollback starts as soon as the groups have begun to process those records. */
  readonly hasBacklog?: boolean
  readonly addedPartitions?: number
}

export const SCENARIOS = {
  'with members that have caught up': { topic: 'idle', discarded: 5 },
  'with members in the middle of a backlog': { topic: 'backlog', discarded: 150, hasBacklog: true },
  'with a point that has fewer partitions': { topic: 'shrunk', discarded: 5, addedPartitions: 2 }
} satisfies Record<string, Scenario>

export interface Membership {
  readonly bootstrap: string
  readonly topics: readonly string[]
  readonly groups: readonly string[]
  /** An empty directory of this member. */
  readonly directory: string
  readonly onRecord: (group: string, value: string) => void
  readonly onError: (group: string, error: string) => void
}

type Stop = () => Promise<unknown>

export interface SlowClient {
  /** Each variant has its own group, whose id ends with the variant. */
  readonly variants: readonly string[]
  /** Starts one member of each group. */
  readonly start: (membership: Membership) => Promise<Stop>
}

/** Runs a program that prints `GROUP VALUE` for each record that it has processed, or `GROUP error TEXT`. */
export function runMembers(command: string, args: readonly string[], membership: Membership): Promise<Stop> {
  const { groups, onError, onRecord } = membership
  const child = startChild(command, args)
  const log = CLIENT_LOGS && join(CLIENT_LOGS, `${groups[0]}-${child.pid}.log`)
  let stderr = ''
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    stderr = `${stderr}${text}`.slice(-STDERR_TAIL)
    if (log) appendFileSync(log, text)
  })
  createInterface(child.stdout!).on('line', (line) => {
    if (log) appendFileSync(log, `${new Date().toISOString()} ${line}\n`)
    const [group = '', value = '', ...text] = line.split(' ')
    if (value === 'error') onError(group, text.join(' '))
    else onRecord(group, value)
  })
  const onExit = () => {
    for (const group of groups) onError(group, `the program has exited: ${stderr}`)
  }
  const closed = new Promise((resolve) => child.once('close', resolve).once('close', onExit))
  return Promise.resolve(() => {
    killChild(child.off('close', onExit))
    return closed
  })
}

export function startRollbackCluster(bucketDirectory: string): Promise<LocalCluster> {
  return LocalCluster.start({
    controllers: 1,
    brokers: 3,
    port: 'free',
    brokerConfig: { 'remote.storage.url': pathToFileURL(bucketDirectory).href, 'offsets.topic.num.partitions': '3' },
    // A failover on a busy machine would repeat records too.
    controllerConfig: { 'broker.session.timeout.ms': '20000' }
  })
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index)

/** A topic's values, which have the form `TOPIC/PARTITION/LABEL:OFFSET`. */
class WrittenTopic {
  readonly name: string
  readonly #producer: ReturnType<Weir['producer']>
  values: string[][] = []

  constructor(weir: Weir, name: string) {
    this.name = name
    this.#producer = weir.producer()
  }

  async write(label: string, count: number, partitions = PARTITIONS): Promise<string[]> {
    const records = range(0, partitions).flatMap((partition) =>
      range(0, count).map(() => {
        const values = (this.values[partition] ??= [])
        values.push(`${this.name}/${partition}/${label}:${values.length}`)
        return { topic: this.name, partition, value: values.at(-1)! }
      })
    )
    await Promise.all(records.map((record) => this.#producer.send(record)))
    return records.map(({ value }) => value)
  }
}

/** Abbreviates the values of one partition, as in `good:10-29 new:30-49`. */
function runsOf(values: readonly string[]): string {
  const runs: { label: string; first: number; last: number }[] = []
  for (const value of values) {
    const [label = '', text] = value.split('/')[2]!.split(':')
    const offset = Number(text)
    const run = runs.at(-1)
    if (run?.label === label && run.last + 1 === offset) run.last = offset
    else runs.push({ label, first: offset, last: offset })
  }
  return runs.map(({ first, label, last }) => `${label}:${first}-${last}`).join(' ')
}

/** A group must process the start of `replaced`, and then exactly `restored`. */
function faultsOfRolledBack(seen: readonly string[], replaced: string[][], restored: string[][]): string[] {
  return replaced.flatMap((old, partition) => {
    const actual = seen.filter((value) => value.split('/')[1] === String(partition))
    const resumed = restored[partition]?.slice(RESTORED_OFFSET) ?? []
    const discarded = old.filter((value) => value.includes('/bad:'))
    const expected = [...discarded.slice(0, Math.max(0, actual.length - resumed.length)), ...resumed]
    if (actual.join() === expected.join()) return []
    return [`partition ${partition}: ${runsOf(actual)}, instead of some bad records and then ${runsOf(resumed)}`]
  })
}

function faultsOfSteady(seen: readonly string[], written: readonly string[]): string[] {
  const counts = written.map((value) => seen.filter((one) => one === value).length)
  const repeated = counts.filter((count) => count > 1).length
  const skipped = counts.filter((count) => count === 0).length
  return repeated + skipped === 0 ? [] : [`other topic: ${repeated} repeated, ${skipped} skipped of ${written.length}`]
}

/** Runs a scenario, and fails with a list of each group's faults. */
export async function checkRollback(
  cluster: LocalCluster,
  clients: readonly SlowClient[],
  { addedPartitions = 0, discarded, hasBacklog = false, topic }: Scenario,
  newDir: () => string
): Promise<void> {
  await using weir = await connect({ bootstrap: cluster.bootstrap })
  const { admin } = weir
  const rolledBack = new WrittenTopic(weir, topic)
  const steady = new WrittenTopic(weir, `${topic}-other`)
  const topics = [topic, steady.name]
  const groupsOf = ({ variants }: SlowClient) => variants.map((variant) => `${topic}-${variant}`)
  const groups = clients.flatMap(groupsOf)
  const seen = new Map(groups.map((group) => [group, [] as string[]]))
  const faults = new Map(groups.map((group) => [group, [] as string[]]))
  const processed = (values: readonly string[]) =>
    within(WAIT_MS, () => {
      const late = groups.filter((group) => !values.every((value) => seen.get(group)!.includes(value)))
      return Promise.resolve(late.length > 0 ? `${late.join()} have not processed ${values.join()}` : undefined)
    })
  /** Waits until both members of each group have partitions, and each partition has a member. */
  const balanced = (partitions: number) =>
    within(WAIT_MS, async () => {
      for (const group of groups) {
        const { members, state } = await admin.describeGroup(group)
        const counts = members.map((member) => member.partitions.length).filter((count) => count > 0)
        const total = counts.reduce((sum, count) => sum + count, 0)
        if (state.toLowerCase() !== 'stable' || counts.length < MEMBERS || total !== partitions + PARTITIONS)
          return `${group} is ${state} with ${counts.join('+')} partitions; ${faults.get(group)!.join()}`
      }
      return undefined
    })

  await admin.createTopics(topics.map((name) => ({ name, partitions: PARTITIONS })))
  await rolledBack.write('good', RECORDS_AT_POINT)
  for (const group of groups) await admin.resetGroup(group, RESTORED_OFFSET, { partitions: [{ topic }], execute: true })
  const { timeMs: atMs } = await admin.backUpNow()
  const atPoint = structuredClone(rolledBack.values)
  const partitions = PARTITIONS + addedPartitions
  if (addedPartitions > 0) await admin.addPartitions(topic, partitions)

  const stops: Stop[] = []
  const traffic = new AbortController()
  try {
    for (const client of clients)
      for (let member = 0; member < MEMBERS; member++)
        stops.push(
          await client.start({
            bootstrap: cluster.kafkaBootstrap[0]!,
            topics,
            groups: groupsOf(client),
            directory: newDir(),
            onRecord: (group, value) => void seen.get(group)!.push(value),
            onError: (group, error) => void faults.get(group)!.push(error)
          })
        )
    await balanced(partitions)
    // What the first rebalances repeat does not count.
    await processed([...(await rolledBack.write('first', 1, partitions)), ...(await steady.write('first', 1))])
    for (const values of seen.values()) values.length = 0

    const ticks: string[] = []
    const ticking = (async () => {
      while (!traffic.signal.aborted) {
        ticks.push(...(await steady.write('tick', 1)))
        await sleep(TRAFFIC_INTERVAL_MS)
      }
    })()
    stops.push(() => ticking)
    const bad = await rolledBack.write('bad', discarded, partitions)
    await processed(hasBacklog ? bad.slice(0, 1) : bad)

    const startedMs = Date.now()
    const plan = await admin.rollbackTopic(topic, { atMs })
    expect(plan.groups.map(({ positions }) => positions.map(({ offset }) => offset))).to.deep.equal(
      groups.map(() => atPoint.map(() => RESTORED_OFFSET))
    )
    await admin.waitForRestore({ topic, timeoutMs: WAIT_MS })
    if (CLIENT_LOGS) console.log(`rolled back at ${new Date(startedMs).toISOString()} in ${Date.now() - startedMs} ms`)
    const replaced = rolledBack.values
    rolledBack.values = atPoint
    // These take the offsets of discarded records, so a member that has kept its position would skip some.
    await rolledBack.write('new', RECORDS_AFTER_ROLLBACK)
    try {
      await processed(rolledBack.values.map((values) => values.at(-1)!))
      await balanced(PARTITIONS)
      traffic.abort()
      await ticking
      // A member that repeats records gets to these only afterwards.
      await processed([...(await rolledBack.write('last', 1)), ...(await steady.write('last', 1))])
    } catch (error) {
      faults.set('all', [String(error)])
    }

    for (const [group, values] of seen) {
      const of = (name: string) => values.filter((value) => value.startsWith(`${name}/`))
      faults
        .get(group)!
        .push(...faultsOfRolledBack(of(topic), replaced, rolledBack.values), ...faultsOfSteady(of(steady.name), ticks))
    }
    const lines = [...faults].flatMap(([group, found]) => [...new Set(found)].map((fault) => `${group}: ${fault}`))
    if (lines.length > 0) expect.fail(['the groups have faults', ...lines].join('\n'))
  } finally {
    traffic.abort()
    await Promise.all(stops.map((stop) => stop()))
  }
}

/**
 * Checks a client that rejects the restored topic. The dry run must name its groups, and its members must report the
 * error, keep processing the other topic, and resume at the restored offsets when a `restart` record restarts them.
 */
export async function checkRestart(cluster: LocalCluster, client: SlowClient, directory: string): Promise<void> {
  await using weir = await connect({ bootstrap: cluster.bootstrap })
  const { admin } = weir
  const rolledBack = new WrittenTopic(weir, 'rejected')
  const steady = new WrittenTopic(weir, 'rejected-other')
  const topic = rolledBack.name
  const topics = [topic, steady.name]
  const groups = client.variants.map((variant) => `${topic}-${variant}`).sort()
  const output = new Map(groups.map((group) => [group, [] as string[]]))
  const onLine = (group: string, line: string) => void output.get(group)!.push(line)
  const printed = (starts: readonly string[]) =>
    within(WAIT_MS, () => {
      const late = groups.filter((group) => !starts.every((one) => output.get(group)!.some((at) => at.startsWith(one))))
      return Promise.resolve(late.length > 0 ? `${late.join()} have not printed ${starts.join()}` : undefined)
    })

  await admin.createTopics(topics.map((name) => ({ name, partitions: PARTITIONS })))
  await rolledBack.write('good', RECORDS_AT_POINT)
  for (const group of groups) await admin.resetGroup(group, RESTORED_OFFSET, { partitions: [{ topic }], execute: true })
  const { timeMs: atMs } = await admin.backUpNow()
  const atPoint = structuredClone(rolledBack.values)
  const bootstrap = cluster.kafkaBootstrap[0]!
  const stop = await client.start({ bootstrap, topics, groups, directory, onRecord: onLine, onError: onLine })
  try {
    await printed(await rolledBack.write('bad', 1))
    for (const lines of output.values()) lines.length = 0
    const { warnings } = await admin.rollbackTopic(topic, { atMs, validateOnly: true })
    await admin.rollbackTopic(topic, { atMs })
    await admin.waitForRestore({ topic, timeoutMs: WAIT_MS })
    rolledBack.values = atPoint
    await rolledBack.write('new', RECORDS_AFTER_ROLLBACK)
    await printed(['UNKNOWN_TOPIC_ID'])
    await printed(await steady.write('tick', 1))
    const recordsOf = (group: string) => output.get(group)!.filter((line) => line.startsWith(`${topic}/`))
    expect(groups.flatMap(recordsOf), 'the records before the restart').to.deep.equal([])

    await steady.write('restart', 1, 1)
    await printed(rolledBack.values.map((values) => values.at(-1)!))
    for (const group of groups)
      expect(faultsOfRolledBack(recordsOf(group), [[], []], rolledBack.values), group).to.deep.equal([])
    expect(warnings.find(({ code }) => code === 'franz-go')?.message ?? 'no warning').to.contain(groups.join(', '))
  } finally {
    await stop()
  }
}
