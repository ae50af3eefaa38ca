// Runs the script of network faults once, while a consumer group copies a topic over the faulty network. The run counts
// lost records, duplicates, rebalances and restarts.

import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import { TcpProxy } from '../../../support/tcp-proxy.ts'
import type { ClusterUnderTest } from '../cluster-under-test.ts'
import { Copier } from '../copier.ts'
import type { ClientProgram } from '../program.ts'
import { FaultyNetwork } from './faulty-network.ts'
import { describeStep, IDLE_MS, PARTITIONS, RECORDS_PER_BATCH, type FaultStep } from './script.ts'

/** The session timeout for both group protocols. Every fault in the script is much shorter. */
export const SESSION_MS = 15_000
/**
 * The timeout of one step. It is longer than the session timeout. If a step times out, the members are restarted once.
 */
const STEP_MS = 35_000
/**
 * The timeout of the first step, in which clients and coordinators start. That step has no fault and is not counted.
 */
const FIRST_STEP_MS = 120_000
const POLL_MS = 100
/** The length of the period during which the proxy closes idle connections. */
const IDLE_PERIOD_MS = 2 * IDLE_MS + 500

export interface CopyWorkload {
  readonly protocol: 'classic' | 'consumer'
  readonly isTransactional: boolean
}

export interface RunCounts {
  /** The number of input records that a `read_committed` consumer does not find in the output. */
  readonly lost: number
  /** The number of duplicate records that a `read_committed` consumer finds in the output. */
  readonly duplicates: number
  /** The number of rebalances after the group first formed. The script itself causes one. */
  readonly rebalances: number
  /** The number of times that the application had to restart its client because the client failed or hung. */
  readonly restarts: number
}

interface RunOptions {
  readonly brokerName: string
  readonly cluster: ClusterUnderTest
  readonly start: (bootstrap: string) => ClientProgram
  readonly workload: CopyWorkload
  /** Receives a description of each counted event, including its step and any client error. */
  readonly onNote: (note: string) => void
}

export async function runScript(script: readonly FaultStep[], options: RunOptions): Promise<RunCounts> {
  const { brokerName, cluster, start } = options
  const proxy = await TcpProxy.start()
  const network = new FaultyNetwork(proxy, cluster.bootstrap, brokerName)
  const copiers = [0, 1].map(() => new Copier(() => start(proxy.address)))
  try {
    return await new ScriptRun({ ...options, proxy, network, copiers }).play(script)
  } finally {
    for (const copier of copiers) copier.stop()
    await proxy.close()
  }
}

interface ScriptRunDependencies extends RunOptions {
  readonly proxy: TcpProxy
  readonly network: FaultyNetwork
  readonly copiers: readonly Copier[]
}

class ScriptRun {
  readonly #deps: ScriptRunDependencies
  /** The name of both the group and the input topic. */
  readonly #name = `bad-network-${randomBytes(4).toString('hex')}`
  readonly #output = `${this.#name}-output`
  readonly #ends = Array.from({ length: PARTITIONS }, () => 0)
  #members = 0
  #restarts = 0

  constructor(deps: ScriptRunDependencies) {
    this.#deps = deps
  }

  async play(script: readonly FaultStep[]): Promise<RunCounts> {
    const { cluster, copiers, network } = this.#deps
    await cluster.createTopic(this.#name, PARTITIONS)
    await cluster.createTopic(this.#output)
    await Promise.all(copiers.map((copier) => copier.ready()))
    this.#addMember()
    const inputs = script.map((_, step) =>
      Array.from({ length: 2 * RECORDS_PER_BATCH }, (__, index) => `step ${step} record ${index}`)
    )
    if (!(await this.#step(script[0]!, inputs[0]!))) {
      throw new Error('the client failed to copy records before any fault was injected')
    }
    const initialGenerations = network.group.generations
    const initialRestarts = this.#restarts
    for (let step = 1; step < script.length; step++) if (!(await this.#step(script[step]!, inputs[step]!))) break
    const copies = (await cluster.committedRecords(this.#output)).map(({ value }) => atob(value))
    const distinct = new Set(copies)
    for (const [step, values] of inputs.entries()) {
      const count = copies.filter((copy) => values.includes(copy)).length
      if (count !== values.length) this.#note(script[step]!, `${count} copies of ${values.length} records`)
    }
    return {
      lost: inputs.flat().filter((value) => !distinct.has(value)).length,
      duplicates: copies.length - distinct.size,
      rebalances: network.group.generations - initialGenerations,
      restarts: this.#restarts - initialRestarts
    }
  }

  #addMember(): void {
    const {
      copiers,
      workload: { protocol, isTransactional }
    } = this.#deps
    const member = this.#members++
    copiers[member]!.start({
      group: this.#name,
      topic: this.#name,
      to: this.#output,
      protocol,
      sessionMs: SESSION_MS,
      transactionalId: isTransactional ? `${this.#name}-${member}` : null
    })
  }

  /**
   * Runs one step. Returns false if the group is stuck even after a restart, in which case the records of later steps
   * count as lost.
   */
  async #step(step: FaultStep, values: readonly string[]): Promise<boolean> {
    const { cluster, copiers, network } = this.#deps
    const { generations } = network.group
    network.pending = step.fault
    network.awaitedValue = values[0]
    if (step.event === 'idle') await this.#closeIdleConnections()
    if (step.event === 'join') this.#addMember()
    // Wait for the rebalance or heartbeat fault to finish before producing. Otherwise the counts would depend on
    // timing, and vary between runs.
    const isBeforeRecords = step.event === 'join' || step.fault?.trigger === 'heartbeat'
    let isAlive = !isBeforeRecords || (await this.#finishes(step))
    for (let at = 0; isAlive && at < values.length; at += RECORDS_PER_BATCH) {
      await cluster.writeTo(this.#name, step.partition, values.slice(at, at + RECORDS_PER_BATCH))
      this.#ends[step.partition]! += RECORDS_PER_BATCH
      isAlive = await this.#finishes(step)
    }
    const rebalances = network.group.generations - generations
    if (generations > 0 && rebalances > 0) this.#note(step, `rebalances: ${rebalances}`)
    for (const error of copiers.flatMap(({ errors }) => errors.splice(0))) {
      this.#restarts++
      this.#note(step, error)
    }
    return isAlive
  }

  async #closeIdleConnections(): Promise<void> {
    const { network, proxy } = this.#deps
    proxy.closeIdleAfter(IDLE_MS)
    await sleep(IDLE_PERIOD_MS)
    proxy.closeIdleAfter(0)
    network.group.forgetMembers()
    if (proxy.idleCloses === 0) throw new Error(`no connection was idle for ${IDLE_MS} ms`)
  }

  async #finishes(step: FaultStep): Promise<boolean> {
    const { copiers, network } = this.#deps
    const timeoutMs = step.fault === undefined && step.event === undefined ? FIRST_STEP_MS : STEP_MS
    if (await this.#isDoneWithin(timeoutMs)) return true
    const awaited =
      network.pending !== undefined
        ? 'the fault'
        : network.group.isStable(this.#members)
          ? 'a commit'
          : 'a stable group'
    this.#note(step, `waited ${timeoutMs} ms for ${awaited}`)
    for (const copier of copiers.slice(0, this.#members)) copier.restart()
    return this.#isDoneWithin(STEP_MS)
  }

  async #isDoneWithin(timeoutMs: number): Promise<boolean> {
    for (const deadlineMs = performance.now() + timeoutMs; performance.now() < deadlineMs; await sleep(POLL_MS)) {
      if (await this.#isDone()) return true
    }
    return false
  }

  async #isDone(): Promise<boolean> {
    const { cluster, network } = this.#deps
    if (network.pending !== undefined || !network.group.isStable(this.#members)) return false
    const committed = await cluster.committedOffsets(this.#name, this.#name)
    return this.#ends.every((end, partition) => Math.max(0, committed[partition] ?? 0) >= end)
  }

  #note(step: FaultStep, text: string): void {
    this.#deps.onNote(`${describeStep(step)}: ${text.replaceAll(/\s+/g, ' ').slice(0, 300)}`)
  }
}
