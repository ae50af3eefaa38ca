// Runs a log manager with a journal on the simulator's disk, injects a fault at a chosen disk operation, and checks
// every recovered log against a model of what was appended, flushed and truncated.

import { expect } from 'chai'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { deferred, sleep } from '../../../../src/lib/base/async.ts'
import { DiskError, type Disk } from '../../../../src/lib/ports.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { recordsOf } from '../../../../src/lib/records/record.ts'
import { ProcessLifetime } from '../../../tools/sim/process-lifetime.ts'
import { SimDisk, type DiskOperation } from '../../../tools/sim/sim-disk.ts'
import { SimClock, timePorts } from '../../../tools/sim/sim-ports.ts'
import type { World } from '../../../tools/sim/world.ts'
import { FakeLogger, FakeMetrics } from '../../../support/fake-ports.ts'
import { cleanerOf, NO_SCRUB, orders, readAll, split } from './log-fixture.ts'

export type Fault = 'power cut' | 'kill' | 'I/O error' | 'full disk'

/** Each journal file holds four frames. */
const JOURNAL_BYTES = 32 * 1024
const KEYS = 2
const OPEN_ATTEMPTS = 4
/** The methods of a disk or a file that modify nothing. */
const READS = new Set(['openNow', 'list', 'exists', 'space', 'read', 'readNow', 'close'])
const OPERATIONS: Readonly<Record<string, DiskOperation>> = {
  openNow: 'open',
  createNow: 'open',
  readNow: 'read',
  writeNow: 'write'
}

function operationOf(method: string): DiskOperation {
  return OPERATIONS[method] ?? (method as DiskOperation)
}

/** What a partition may and must contain after a crash. */
class Model {
  /** The record values, indexed by offset. */
  values: string[] = []
  /** Earlier contents that a crash may bring back, because no flush has followed their truncation. */
  former: string[][] = []
  flushedOffset = 0
  logStartMax = 0
  isTruncating = false
  readonly topicId: string
  readonly config: Partial<LogConfig>

  constructor(topicId: string, config: Partial<LogConfig>) {
    this.topicId = topicId
    this.config = config
  }

  replace(values: string[]): void {
    this.former.push(this.values)
    this.values = values
  }

  async check(log: PartitionLog, name: string): Promise<void> {
    const { logEndOffset, logStartOffset } = log
    const bytes = await readAll(log)
    if (!log.isOpen) throw new DiskError('EIO', name, `${name} went offline`)
    const found = split(bytes)
      .flatMap((batch) => [...recordsOf(batch, 0)])
      .map(({ offset, value }) => ({ offset, value: Buffer.from(value!).toString() }))
    expect(log.corruptRanges, `corrupt ranges of ${name}`).to.deep.equal([])
    expect(log.integrity.storedDamage, `damage of ${name}`).to.equal(undefined)
    expect(logEndOffset, `end of ${name}`).to.be.at.least(this.flushedOffset)
    expect(logStartOffset, `start of ${name}`).to.be.at.most(this.logStartMax)
    const history = [this.values, ...this.former].find((values) => found.every((it) => values[it.offset] === it.value))
    expect(history, `${name} has a record that was truncated: ${JSON.stringify(found)}`).not.to.equal(undefined)
    const required = this.config.compaction === undefined ? Infinity : KEYS
    for (let offset = Math.max(logStartOffset, logEndOffset - required); offset < logEndOffset; offset++) {
      if (!found.some((record) => record.offset === offset)) expect.fail(`${name} has lost offset ${offset}`)
    }
    this.replace(history!.slice(0, logEndOffset))
    this.flushedOffset = logEndOffset
  }
}

/** Calls `before` ahead of every operation of a disk or of one of its files. */
function observed<T extends object>(target: T, before: (method: string, path: string) => void, file?: string): T {
  const methods = Object.entries(target) as [string, (...args: unknown[]) => unknown][]
  const wrapped = methods.map(([name, method]) => {
    if (name === 'size' || name === 'openFilesMax') return [name, method]
    const call = (...args: unknown[]) => {
      const path = file ?? String(args[0])
      before(name, path)
      const result = method(...args)
      if (operationOf(name) !== 'open') return result
      const observe = (opened: unknown) => observed(opened as object, before, path)
      return result instanceof Promise ? result.then(observe) : observe(result)
    }
    return [name, call]
  })
  return Object.fromEntries(wrapped) as T
}

export class Machine {
  readonly world: World
  readonly disk: SimDisk
  readonly metrics = new FakeMetrics()
  readonly logger = new FakeLogger()
  readonly models: Model[]
  /** The disk operations at which the fault could have been injected so far. */
  readonly operations: string[] = []
  readonly #fault: Fault
  #faultAt: number
  #lastId = 0
  /** True once feature level 3 is finalized. */
  isFinalized = false
  /** If true, finalizing raises the feature level to 4 instead of 3. */
  listsSegments = false

  /** `configs` has one element per partition. The fault comes before the operation with the index `faultAt`. */
  constructor(world: World, configs: readonly Partial<LogConfig>[], fault: Fault, faultAt: number) {
    this.world = world
    this.disk = new SimDisk(world, 'broker')
    this.models = configs.map((config) => new Model(world.random.id(), config))
    this.#fault = fault
    this.#faultAt = faultAt
  }

  nextId(): string {
    return String(++this.#lastId).padStart(32, '0')
  }

  /** Runs `script` in a new process, and kills that process afterwards. Resolves with false if the fault ended it. */
  async run(script: (broker: Broker) => Promise<void>): Promise<boolean> {
    const lifetime = new ProcessLifetime('broker')
    const died = deferred<boolean>()
    const kill = () => {
      lifetime.alive = false
      this.disk.killed(lifetime)
    }
    const disk = observed(this.disk.port(lifetime), (method, path) => {
      const op = operationOf(method)
      // A crash before a read leaves the same files as a crash before the next modification.
      if (!lifetime.alive || (this.#fault !== 'I/O error' && READS.has(method))) return
      if (this.operations.push(`${op} ${path}`) - 1 !== this.#faultAt) return
      if (this.#fault === 'I/O error') return this.disk.failNext(op, new RegExp(`^${path}$`), 'EIO')
      if (this.#fault === 'full disk') return this.disk.fill(0)
      kill()
      if (this.#fault === 'power cut') this.disk.losePower()
      died.resolve(false)
    })
    const finished = script(new Broker(this, lifetime, disk)).then(() => true)
    const isFinished = await Promise.race([died.promise, finished])
    kill()
    // Let the promise callbacks of the dead process run out.
    await this.world.sleep(1)
    return isFinished
  }

  heal(): void {
    this.#faultAt = -1
    this.disk.heal()
  }
}

/** The actions of one process. Each of them reopens an offline log first, as a broker does. */
export class Broker {
  readonly #machine: Machine
  readonly #ports
  readonly #cleaner
  readonly #logs = new Map<number, PartitionLog>()
  #manager: LogManager | undefined

  constructor(machine: Machine, lifetime: ProcessLifetime, disk: Disk) {
    const { world } = machine
    this.#machine = machine
    this.#ports = { ...timePorts(world, lifetime, new SimClock(world, world.random)), disk, lifetime }
    this.#cleaner = cleanerOf(this.#ports, 4096)
  }

  async start(): Promise<void> {
    const { logger, metrics, models, world } = this.#machine
    this.#manager = await this.#retry(() =>
      LogManager.open({
        ...this.#ports,
        dir: '/data',
        nodeId: 1,
        clusterId: 'c1',
        random: world.random,
        logger,
        metrics,
        flushConcurrency: 2,
        journalBytes: JOURNAL_BYTES,
        quarantineLimits: { retentionMs: 604_800_000, retentionBytes: -1 },
        tailCacheBytes: 0,
        checkpointIntervalMs: 10 ** 8,
        retentionCheckIntervalMs: 10 ** 8,
        minFreeBytes: 0,
        cleaner: { ...this.#cleaner, intervalMs: 10 ** 8 },
        scrub: NO_SCRUB
      })
    )
    this.#manager.enableJournal()
    if (this.#machine.isFinalized) this.finalize()
    await Promise.all(models.map((_model, partition) => this.#log(partition)))
  }

  finalize(): void {
    this.#machine.isFinalized = true
    this.#manager!.enableReplicaState()
    if (this.#machine.listsSegments) this.#manager!.enableSegmentLists()
  }

  /** Appends one record to each of the partitions, and waits until each log is flushed or offline. */
  async append(...partitions: readonly number[]): Promise<void> {
    const logs: PartitionLog[] = []
    for (const partition of partitions) logs.push(await this.#log(partition))
    for (const [index, log] of logs.entries()) {
      const { values } = this.#machine.models[partitions[index]!]!
      // All batches have the same size, so that a stale batch would fit seamlessly behind a new one.
      const value = this.#machine.nextId()
      const record = { key: Buffer.from([values.length % KEYS]), value: Buffer.from(value), headers: [], timestamp: 1 }
      // A failed write may leave the batch in the file.
      if (log.isOpen) values.push(value)
      if (!log.append(buildBatch([record]), 0).ok && log.isOpen) values.pop()
    }
    for (let waitedMs = 0; logs.some((log) => log.isOpen && log.flushedOffset < log.logEndOffset); waitedMs += 2) {
      if (waitedMs > 2000) expect.fail('a flush has not completed')
      await this.sleep(2)
    }
  }

  async truncate(partition: number, records: number): Promise<void> {
    const log = await this.#log(partition)
    const model = this.#machine.models[partition]!
    const end = Math.max(log.logEndOffset - records, log.highWatermark)
    model.replace(model.values.slice(0, end))
    model.flushedOffset = Math.min(model.flushedOffset, end)
    model.isTruncating = true
    await log.truncation.truncateTo(end)
    model.isTruncating = false
  }

  async compact(partition: number): Promise<void> {
    const log = await this.#log(partition)
    log.setHighWatermark(log.logEndOffset)
    const limits = { mapBytesMax: 4096, ioBytesPerSecond: Infinity, minFreeBytes: 0 }
    await log.compaction.run(this.#cleaner.cleaning, limits).catch(ignoreDiskError)
  }

  async deleteRecords(partition: number): Promise<void> {
    const log = await this.#log(partition)
    this.#machine.models[partition]!.logStartMax = log.logEndOffset
    log.retention.deleteRecordsBefore(log.logEndOffset)
    await log.retention.apply()
  }

  /** Deletes the partition. The next action creates it with a new topic id. */
  async delete(partition: number): Promise<void> {
    const { models } = this.#machine
    const { config, topicId } = models[partition]!
    models[partition] = new Model(this.#machine.world.random.id(), config)
    this.#logs.delete(partition)
    await this.#manager!.delete(orders(config, topicId, partition)).catch(ignoreDiskError)
  }

  saveRecoveryPoints(): Promise<void> {
    return this.#manager!.checkpoint().catch(ignoreDiskError)
  }

  stop(): Promise<void> {
    return this.#manager!.close(1)
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.#ports.timers, ms)
  }

  async #log(partition: number): Promise<PartitionLog> {
    const known = this.#logs.get(partition)
    if (known?.isOpen === true) return known
    const model = this.#machine.models[partition]!
    return this.#retry(async () => {
      const log = await this.#manager!.open(orders(model.config, model.topicId, partition))
      await model.check(log, `orders-${partition}`)
      model.isTruncating = false
      log.onFlushed = () => {
        if (!this.#ports.lifetime.alive || model.isTruncating) return
        model.flushedOffset = log.flushedOffset
        model.former = []
      }
      this.#logs.set(partition, log)
      return log
    })
  }

  /** Retries after a DiskError. The space of a full disk is freed after the second attempt. */
  async #retry<T>(act: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await act()
      } catch (error) {
        if (attempt === OPEN_ATTEMPTS) throw error
        ignoreDiskError(error)
        await this.sleep(200)
        if (attempt === 2) this.#machine.heal()
      }
    }
  }
}

function ignoreDiskError(error: unknown): void {
  if (!(error instanceof DiskError)) throw error
}
