// One controller in the Raft simulator: the production driver, core and store on an in-memory disk. `RaftWorld` decides
// when I/O completes, timers fire and callbacks run, and can crash the node between any two of these.

import { RaftDriver, type RaftDriverDependencies } from '../../../controller/quorum/raft-driver.ts'
import type { Message, VoterState } from '../../../controller/raft/types.ts'
import { STATE_KEY, decodeState } from '../../../controller/store/log-codec.ts'
import { RaftStore, type StoreUpdate } from '../../../controller/store/raft-store.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { SeededRandom } from '../../../src/lib/base/seeded-random.ts'
import { DiskError, type Logger, type Metrics, type Timers } from '../../../src/lib/ports.ts'
import { MemoryDisk } from '../../../src/testing/memory-disk.ts'
import { memoryStores, type MemoryStores } from '../../../src/testing/memory-kv.ts'
import { isMembership } from './membership-model.ts'
import type { AppliedState, RaftOracle, PersistedState, ObservedVoter } from './raft-oracle.ts'

export interface VoterSettings {
  /** The initial voters. */
  readonly voters: readonly number[]
  readonly electionMs: number
  readonly recoveryMs: number
  readonly snapshotEntries: number
  readonly tuning: RaftDriverDependencies['tuning']
}

export interface VoterDependencies {
  readonly settings: VoterSettings
  readonly random: SeededRandom
  oracle(): RaftOracle
  /** Decides, each time the node starts, whether it is configured to join an existing cluster. */
  joins(): boolean
  sent(message: Message): void
  /** Counts an event for the coverage report. */
  cover(what: string): void
  /** Fails the run. Used in callbacks, where a thrown error would be lost. */
  fail(error: unknown): void
}

const DIR = '/data'
const META = '/data/meta'
const TICK_MS = 1
/** The maximum number of ticks for which the driver sleeps. */
const SLEEP_TICKS_MAX = 4
/**
 * The read timeout of the Raft driver. The simulator uses this value to tell the driver's timers apart. A timer with a
 * shorter delay is either a Raft tick timer (the shortest delays) or the timer that retries a write when the disk is
 * full.
 */
const READ_TIMEOUT_MS = 2_000
const NO_VOTER_STATE: VoterState = { storeId: 0, canVote: false, initialVoters: [] }

const silent: Logger = { debug: noop, info: noop, warn: noop, error: noop, with: () => silent }
const noMetrics: Metrics = { count: noop, gauge: noop, observe: noop, onScrape: noop }

export class SimVoter implements ObservedVoter {
  readonly id: number
  readonly #deps: VoterDependencies
  #disk!: MemoryDisk
  #stores!: MemoryStores
  #driver: RaftDriver | undefined
  persisted: PersistedState = emptyState()
  readonly wipedStores: PersistedState[] = []
  seen = { commit: 0, applied: 0 }
  failed = false
  machine: AppliedState = { index: 0, hash: 0 }
  /** The process state. `opening` means that the store is still being opened. */
  state: 'down' | 'opening' | 'up' = 'down'
  /**
   * True if LevelDB was restored from an older copy. The node is then allowed to fail at startup. If the copy lacks an
   * acknowledged write, the node is required to fail.
   */
  #restored = false
  #outdated = false
  /** The sequence number of the last acknowledged write. */
  #acknowledged = 0
  #incarnation = 0
  #pending: StoreUpdate | undefined
  /** The completion callbacks of pending disk and LevelDB operations, oldest first. */
  #diskIo: (() => void)[] = []
  #kvIo: (() => void)[] = []
  #callbacks: (() => void)[] = []
  #tick: (() => void) | undefined
  #ticksLeft = 0

  constructor(id: number, deps: VoterDependencies) {
    this.id = id
    this.#deps = deps
    this.wipe()
  }

  /** True if the node may vote and its store was not restored from an older copy. */
  get trusted(): boolean {
    return this.persisted.voterState.canVote && !this.#restored && this.#deps.oracle().rolledBack !== this
  }
  get driver(): RaftDriver | undefined {
    return this.#driver
  }
  get status() {
    return this.#driver?.status()
  }
  get hasSurveyTimedOut(): boolean {
    return (this.#driver?.raft.missedVoters.length ?? 0) > 0
  }
  get pendingIo(): number {
    return this.#diskIo.length + this.#kvIo.length
  }
  get pendingCallbacks(): number {
    return this.#callbacks.length
  }

  durableState(): Uint8Array | undefined {
    return this.#stores.durable(META, STATE_KEY)
  }

  // ---- lifecycle --------------------------------------------------------------------------------------------

  /** Wipes the data directory. The node must be down. */
  wipe(): void {
    this.#disk = new MemoryDisk({
      defer: (done) => {
        this.#diskIo.push(done)
      }
    })
    this.#stores = memoryStores({
      defer: (done) => {
        this.#kvIo.push(done)
      }
    })
    if (this.persisted.voterState.canVote) this.wipedStores.push(this.persisted)
    this.persisted = emptyState()
    this.#pending = undefined
    this.#restored = false
    this.#outdated = false
    this.#acknowledged = 0
  }

  /** Starts opening the store. The node is up once `RaftWorld` has completed the required I/O. */
  start(): void {
    const incarnation = ++this.#incarnation
    const { settings, random } = this.#deps
    this.state = 'opening'
    this.failed = false
    this.seen = { commit: 0, applied: 0 }
    this.machine = { index: 0, hash: 0 }
    const opening = RaftStore.open({
      disk: this.#disk,
      openKeyValueStore: this.#stores.open,
      dir: DIR,
      nodeId: this.id,
      clusterId: 'c',
      votersHash: settings.voters.join(),
      logger: silent,
      random,
      timers: this.#timers()
    })
    opening
      .then((store) => {
        if (incarnation === this.#incarnation) this.#run(store, incarnation)
      })
      .catch((error: unknown) => {
        if (incarnation === this.#incarnation) this.#onStartFailed(error)
      })
  }

  #onStartFailed(error: unknown): void {
    const expected = this.#restored && error instanceof WeirError && error.name === 'KAFKA_STORAGE_ERROR'
    if (error instanceof DiskError && error.code !== 'EBUSY') {
      // The process exits after an injected disk error.
      this.#deps.cover('failedStarts')
      this.crash('kill')
      return
    }
    if (!expected) {
      this.#deps.fail(error)
      return
    }
    this.#deps.cover('refused')
    this.crash('kill')
    this.wipe()
  }

  #run(store: RaftStore, incarnation: number): void {
    const { settings, random } = this.#deps
    if (this.#outdated) throw new Error(`R14: node ${this.id} started with an outdated store`)
    if (this.persisted.voterState.storeId === 0) this.persisted.voterState = store.loaded.voterState
    this.#restored = false
    this.#deps.oracle().checkOpened(this, store.loaded, this.#pending)
    this.#pending = undefined
    this.#record(store, incarnation)
    this.#driver = new RaftDriver(
      {
        nodeId: this.id,
        // A spare node lists only itself, which must not let it start a cluster of its own.
        voters: settings.voters.includes(this.id) ? settings.voters : [this.id],
        addresses: new Map(settings.voters.map((id) => [id, addressOf(id)])),
        join: this.#deps.joins(),
        timers: this.#timers(),
        random,
        logger: silent,
        metrics: noMetrics,
        store,
        heartbeatIntervalMs: 3 * TICK_MS,
        electionTimeoutMs: settings.electionMs,
        recoveryTimeoutMs: settings.recoveryMs,
        snapshotBytes: 1e9,
        snapshotEntries: settings.snapshotEntries,
        tuning: settings.tuning ?? {},
        send: (messages) => {
          for (const message of messages) {
            this.#deps.oracle().checkSent(this, message)
            this.#deps.sent(message)
          }
        },
        die: (_reason, cause) => {
          if (cause instanceof DiskError) {
            this.#deps.cover('failedWrites')
            this.failed = true
          } else this.#deps.fail(cause)
        }
      },
      {
        leadershipChanged: noop,
        committed: (entries) => {
          const oracle = this.#deps.oracle()
          oracle.check(this)
          for (const entry of entries) this.machine = oracle.applied(this.id, this.machine, entry)
        },
        takeSnapshot: () => {
          this.#deps.cover('snapshots')
          return { index: this.machine.index, data: new TextEncoder().encode(JSON.stringify(this.machine)) }
        },
        restore: (_index, data) => {
          this.machine = JSON.parse(new TextDecoder().decode(data)) as AppliedState
          this.#deps.oracle().restored(this.id, this.machine)
        }
      }
    )
    if (settings.recoveryMs === 0) this.#driver.skipSurvey()
    this.state = 'up'
    this.#driver.start()
  }

  /** Wraps `store.save` to notify the oracle before each write starts and after it completes. */
  #record(store: RaftStore, incarnation: number): void {
    const save = store.save.bind(store)
    store.save = async (change) => {
      if (this.#pending !== undefined)
        throw new Error(`node ${this.id} started a write while another write was pending`)
      this.#deps.oracle().beforeSave(this, change)
      this.#pending = change
      await save(change)
      if (incarnation !== this.#incarnation) return
      this.#pending = undefined
      this.#acknowledged = this.#sequence()
      if (change.snapshot !== undefined) this.#deps.cover('installed')
      if (change.snapshot?.membership !== undefined) this.#deps.cover('membershipsInstalled')
      const overwritten = this.persisted.values.slice((change.entries[0]?.index ?? Infinity) - 1)
      if (overwritten.some(isMembership)) this.#deps.cover('changesUndone')
      if (overwritten.length > 0) this.#deps.cover('replaced')
      const { canVote, initialVoters = [] } = change.voterState ?? {}
      if (canVote === true) this.#deps.cover(initialVoters.length > 0 ? 'bootstrapped' : 'promoted')
      this.#deps.oracle().afterSave(this, change)
    }
  }

  /** Crashes the node. A kill preserves all written data, and a power loss preserves only synced data. */
  crash(how: 'kill' | 'power'): void {
    this.#incarnation++
    if (this.#pending !== undefined) this.#deps.cover('lostWrites')
    this.#driver = undefined
    this.state = 'down'
    this.#diskIo = []
    this.#kvIo = []
    this.#callbacks = []
    this.#tick = undefined
    if (how === 'kill') {
      this.#disk.kill()
      this.#stores.kill(META)
    } else {
      this.#disk.losePower()
      this.#stores.losePower(META)
    }
  }

  /**
   * Copies the LevelDB store, and returns a function that restores the copy. The file that the node uses to detect a
   * rollback is not restored. Cut the node's power before copying or restoring.
   */
  copyLevelDb(): () => void {
    const then = this.#sequence()
    const stores = this.#stores
    const back = this.#stores.copy(META)
    return () => {
      // The data directory has been wiped since the copy was taken.
      if (stores !== this.#stores) return
      back()
      this.#restored = true
      this.#outdated = then < this.#acknowledged
    }
  }

  /** Copies the whole disk. Returns a function that restores the copy, which may be called while the node is down. */
  copyDisk(): () => void {
    const files = this.#disk.view().map(({ path }) => [path, this.#disk.copyOf(path)] as const)
    const stores = this.#stores
    const restoreStore = this.#stores.copy(META)
    const persisted = structuredClone(this.persisted)
    const pending = this.#pending
    const acknowledged = this.#acknowledged
    const restored = this.#restored
    const outdated = this.#outdated
    return () => {
      this.wipe()
      for (const [path, bytes] of files) this.#disk.put(path, bytes)
      this.#stores = stores
      restoreStore()
      this.persisted = structuredClone(persisted)
      this.#pending = pending
      this.#acknowledged = acknowledged
      this.#restored = restored
      this.#outdated = outdated
    }
  }

  /** Returns the sequence number of the durable state record. */
  #sequence(): number {
    const bytes = this.durableState()
    const state = bytes === undefined ? undefined : decodeState(bytes)
    return state?.ok === true ? state.value.sequence : 0
  }

  injectDiskFault(which: number): void {
    if (which === 0) this.#stores.failNextWrite(META, 'EIO')
    else if (which === 1) this.#disk.failNext('sync', /witness$/, 'EIO')
    else if (which === 2) this.#stores.failNextWrite(META, 'ENOSPC')
    else this.#disk.failNext('write', /snapshot/, 'ENOSPC')
  }

  // ---- driven by RaftWorld ---------------------------------------------------------------------------

  tick(): void {
    if (--this.#ticksLeft > 0) return
    const fire = this.#tick
    this.#tick = undefined
    fire?.()
  }

  runCallbacks(): void {
    for (const callback of this.#callbacks.splice(0)) callback()
  }

  /**
   * Completes the oldest pending I/O operation. `which` selects the disk queue (0) or the LevelDB queue (1). If the
   * selected queue is empty, the other queue is used.
   */
  completeIo(which: number): void {
    const [first, second] = which === 0 ? [this.#diskIo, this.#kvIo] : [this.#kvIo, this.#diskIo]
    const done = first.shift() ?? second.shift()
    done?.()
  }

  read(): void {
    const { driver } = this
    const oracle = this.#deps.oracle()
    const floor = oracle.committed
    const incarnation = this.#incarnation
    driver
      ?.readBarrier()
      .then(() => {
        if (incarnation !== this.#incarnation) return
        this.#deps.cover('reads')
        oracle.read(this.id, floor, this.machine)
      }, noop)
      .catch((error: unknown) => {
        this.#deps.fail(error)
      })
  }

  #timers(): Timers {
    return {
      after: (delayMs, fire) => {
        // The simulator never fires read timeout timers. When the disk is full, it fires the write retry timer without
        // delay.
        if (delayMs <= SLEEP_TICKS_MAX * TICK_MS) {
          this.#tick = fire
          this.#ticksLeft = Math.ceil(delayMs / TICK_MS)
        } else if (delayMs < READ_TIMEOUT_MS) this.#callbacks.push(fire)
        return { id: fire }
      },
      cancel: ({ id }) => {
        if (this.#tick === id) this.#tick = undefined
      },
      soon: (run) => {
        this.#callbacks.push(run)
      }
    }
  }
}

export function addressOf(id: number): string {
  return `node-${id}:9093`
}

function emptyState(): PersistedState {
  return { term: 0, vote: 0, voterState: NO_VOTER_STATE, terms: [], values: [] }
}
