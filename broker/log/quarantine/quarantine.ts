// Keeps the log data that recovery, a repair or an unclean election removes, so that an operator can export it.
//
// The quarantine never changes its sources. It links or copies them durably, and the caller removes them afterward. A
// crash therefore leaves the data in the log, in the quarantine, or in both.

import { SerialQueue } from '../../../src/lib/base/async.ts'
import {
  DiskError,
  isOutOfSpace,
  type NodeClock,
  type Disk,
  type Logger,
  type Metrics
} from '../../../src/lib/ports.ts'
import { partitionDirName } from '../../../src/lib/storage/file-names.ts'
import {
  encodeManifest,
  entryName,
  MANIFEST_FILE,
  parseEntryName,
  QUARANTINE_DIR,
  QUARANTINE_KINDS,
  UNDATED_FILE,
  type EntryName,
  type Manifest,
  type QuarantineKind
} from '../../../src/lib/storage/quarantine-format.ts'
import { writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { DirectorySync } from '../directory/directory-sync.ts'
import type { FreeSpace } from '../directory/free-space.ts'
import { copyRange, fileBytes, linkFile } from './file-copy.ts'

export const QUARANTINE_ENTRIES_MAX = 20_000
/** An undated entry keeps its name, which is in the server log, if the time in it is this close to the agreed one. */
const DATE_TOLERANCE_MS = 5 * 60_000
const LOW_SPACE = 'low disk space'

export interface QuarantineLimits {
  /** The lifetime of an entry (log.quarantine.retention.ms). */
  readonly retentionMs: number
  /** The maximum size of all entries, or -1 if only the free space limits it (log.quarantine.retention.bytes). */
  readonly retentionBytes: number
}

export interface QuarantineDependencies {
  /** The data directory (data.dir). */
  readonly dir: string
  readonly disk: Disk
  readonly clock: NodeClock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly quarantineLimits: QuarantineLimits
}

export type QuarantineSpace = Pick<FreeSpace, 'isFull' | 'hasSpaceForMoves' | 'spareBytes' | 'recordWrite' | 'measure'>

export interface QuarantineRequest extends Manifest {
  readonly kind: QuarantineKind
  /** The paths of whole files. They are hard-linked, so the caller must delete or replace them, and not modify them. */
  readonly files?: readonly string[]
  /** The byte ranges to copy from files that stay in use. `end` defaults to the end of the file. */
  readonly ranges?: readonly { readonly path: string; readonly position: number; readonly end?: number }[]
}

interface Source {
  readonly path: string
  readonly position: number
  readonly bytes: number
  readonly canLink: boolean
}

interface Entry extends EntryName {
  readonly bytes: number
  /** See `UNDATED_FILE`. Such an entry does not expire. */
  readonly isUndated: boolean
}

export class Quarantine {
  readonly #deps: QuarantineDependencies
  readonly #space: QuarantineSpace
  readonly #dir: string
  readonly #syncs: readonly DirectorySync[]
  /** The entries by name, as of the last scan. */
  #entries = new Map<string, Entry>()
  /** The names of the entries that are being written, in lower case because the disk may ignore case. */
  readonly #writing = new Set<string>()
  /** Serializes scans and deletions. */
  readonly #pruning = new SerialQueue()

  constructor(deps: QuarantineDependencies, space: QuarantineSpace) {
    this.#deps = deps
    this.#space = space
    this.#dir = `${deps.dir}/${QUARANTINE_DIR}`
    this.#syncs = [this.#dir, deps.dir].map((dir) => new DirectorySync(deps.disk, dir))
  }

  /**
   * Durably stores files and byte ranges as one entry. Their file names must be distinct. Missing and empty sources are
   * skipped. If the disk has no room, the failure is logged and counted, because the replica must still recover.
   * Rejects with DiskError after any other failure, in which case the caller must not remove the sources.
   */
  async keep({ kind, files = [], ranges = [], ...request }: QuarantineRequest): Promise<void> {
    const { disk, logger, metrics } = this.#deps
    const { reason, topic, partition, fromOffset, toOffset } = request
    const manifest = { reason, topic, partition, fromOffset, toOffset }
    const sources = await measureSources(disk, files, ranges)
    if (sources.length === 0) return
    const source = topic === undefined ? baseName(sources[0]!.path) : partitionDirName(topic, partition ?? 0)
    const isUndated = this.#deps.clock.agreedMs() === undefined
    const name = await this.#reserveName(source, kind)
    const path = `${this.#dir}/${name}`
    const sourceBytes = sources.reduce((sum, { bytes }) => sum + bytes, 0)
    try {
      await disk.makeDir(path)
      if (isUndated) await (await disk.open(`${path}/${UNDATED_FILE}`, { create: true })).close()
      let bytes = 0
      for (const one of sources) {
        if (await this.#store(one, `${path}/${baseName(one.path)}`, kind)) bytes += one.bytes
        else logger.error('no disk space to quarantine log data', { ...manifest, path: one.path, bytes: one.bytes })
      }
      await writeSmallFile(disk, `${path}/${MANIFEST_FILE}`, encodeManifest(manifest))
      for (const sync of this.#syncs) await sync.sync()
      metrics.count('weir_log_quarantined_bytes_total', bytes)
      this.#countDiscarded(kind, sourceBytes - bytes)
      logger.warn('quarantined log data', { ...manifest, kind, path, bytes })
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      await disk.remove(path)
      if (!isOutOfSpace(error)) throw error
      logger.error('no disk space to quarantine log data', { ...manifest, path })
      this.#countDiscarded(kind, sourceBytes)
    } finally {
      this.#writing.delete(name.toLowerCase())
    }
  }

  /** Counts data that is given up before it expires, unless another replica is known to have it. */
  #countDiscarded(kind: QuarantineKind, bytes: number): void {
    if (kind !== 'replaced') this.#deps.metrics.count('weir_log_quarantine_discarded_bytes_total', bytes)
  }

  async #reserveName(source: string, kind: QuarantineKind): Promise<string> {
    for (let createdMs = this.#deps.clock.wallMs(); ; createdMs++) {
      const name = entryName({ source, createdMs, kind })
      if ((await this.#deps.disk.exists(`${this.#dir}/${name}`)) || this.#writing.has(name.toLowerCase())) continue
      this.#writing.add(name.toLowerCase())
      return name
    }
  }

  /** Resolves with false if the source must be copied and does not fit. */
  async #store(source: Source, target: string, kind: QuarantineKind): Promise<boolean> {
    const { disk } = this.#deps
    if (source.canLink && (await linkFile(disk, source.path, target))) return true
    const fits = () => this.#space.spareBytes < 0 || this.#space.spareBytes >= source.bytes
    if (!fits()) await this.#deleteWhere((entry) => (rank(entry.kind) < rank(kind) && !fits() ? LOW_SPACE : undefined))
    if (!fits()) return false
    this.#space.recordWrite(source.bytes)
    await copyRange(disk, source, target)
    return true
  }

  /**
   * Deletes the entries that have expired or exceed a limit. Entries give way as soon as partition moves would pause,
   * which is before produce requests are rejected. Call it about once per second. Rejects with DiskError.
   */
  prune(): Promise<void> {
    const { retentionBytes } = this.#deps.quarantineLimits
    return this.#deleteWhere((_entry, totalBytes) => {
      if (this.#entries.size > QUARANTINE_ENTRIES_MAX) return `more than ${QUARANTINE_ENTRIES_MAX} entries`
      if (retentionBytes >= 0 && totalBytes > retentionBytes) return `log.quarantine.retention.bytes=${retentionBytes}`
      // The caller of `keep` is about to free as much space as the new entry takes.
      if (this.#writing.size > 0) return undefined
      return this.#space.isFull || !this.#space.hasSpaceForMoves ? LOW_SPACE : undefined
    })
  }

  /** Deletes the expired entries, and then those for which `reasonFor` gives a reason, the least valuable first. */
  #deleteWhere(reasonFor: (entry: Entry, totalBytes: number) => string | undefined): Promise<void> {
    return this.#pruning.run(async () => {
      const { clock, metrics, quarantineLimits } = this.#deps
      await this.#scan()
      const { retentionMs } = quarantineLimits
      const oldestMs = (clock.agreedMs() ?? 0) - retentionMs
      const order = ({ createdMs, isUndated, kind }: Entry) => (!isUndated && createdMs <= oldestMs ? -1 : rank(kind))
      let totalBytes = 0
      for (const { bytes } of this.#entries.values()) totalBytes += bytes
      const isDue = [...this.#entries.values()].some(
        (entry) => order(entry) < 0 || reasonFor(entry, totalBytes) !== undefined
      )
      const entries = isDue ? [...this.#entries] : []
      entries.sort(([, a], [, b]) => order(a) - order(b) || a.createdMs - b.createdMs)
      for (const [name, entry] of entries) {
        const reason = order(entry) < 0 ? `log.quarantine.retention.ms=${retentionMs}` : reasonFor(entry, totalBytes)
        if (reason === undefined) break
        await this.#delete(name, entry, reason)
        if (order(entry) >= 0) this.#countDiscarded(entry.kind, entry.bytes)
        totalBytes -= entry.bytes
      }
      metrics.gauge('weir_log_quarantine_bytes', totalBytes)
      for (const [name, entry] of this.#entries) if (entry.isUndated) await this.#date(name, entry)
    })
  }

  /** Begins the lifetime of an entry that was made before the time was agreed, as in every log recovery. */
  async #date(name: string, entry: Entry): Promise<void> {
    const { clock, disk, logger } = this.#deps
    const agreedMs = clock.agreedMs()
    if (agreedMs === undefined) return
    const isWrong = Math.abs(agreedMs - entry.createdMs) > DATE_TOLERANCE_MS
    const dated = isWrong ? await this.#reserveName(entry.source, entry.kind) : name
    const from = `${this.#dir}/${name}`
    const path = `${this.#dir}/${dated}`
    try {
      if (isWrong) {
        await disk.rename(from, path)
        await this.#syncs[0]!.sync()
        logger.info('renamed quarantined log data to the agreed time', { from, path })
      }
      await disk.remove(`${path}/${UNDATED_FILE}`)
    } catch (error) {
      if (!(error instanceof DiskError && isOutOfSpace(error))) throw error
    } finally {
      this.#writing.delete(dated.toLowerCase())
      // The next scan loads it again.
      this.#entries.delete(name)
    }
  }

  async #delete(name: string, { bytes, kind }: Entry, reason: string): Promise<void> {
    const { disk, logger } = this.#deps
    const path = `${this.#dir}/${name}`
    await disk.remove(path)
    this.#entries.delete(name)
    logger[kind === 'committed' ? 'warn' : 'info']('deleted quarantined log data', { path, bytes, reason })
    if (reason === LOW_SPACE) await this.#space.measure()
  }

  /** Finds the new entries, and forgets those that an operator has removed. */
  async #scan(): Promise<void> {
    const { disk } = this.#deps
    const entries = new Map<string, Entry>()
    for (const name of (await disk.exists(this.#dir)) ? await disk.list(this.#dir) : []) {
      if (this.#writing.has(name.toLowerCase())) continue
      const entry = this.#entries.get(name) ?? (await this.#load(name))
      if (entry !== undefined) entries.set(name, entry)
    }
    this.#entries = entries
  }

  async #load(name: string): Promise<Entry | undefined> {
    const { disk, logger } = this.#deps
    const parsed = parseEntryName(name)
    if (parsed === undefined) return undefined
    const path = `${this.#dir}/${name}`
    let bytes = 0
    let isUndated = false
    try {
      const files = await disk.list(path)
      isUndated = files.includes(UNDATED_FILE)
      for (const file of files) {
        if (file !== MANIFEST_FILE) bytes += await fileBytes(disk, `${path}/${file}`)
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.warn('failed to measure quarantined log data', { code: error.code, path: error.path })
    }
    return { ...parsed, bytes, isUndated }
  }
}

async function measureSources(
  disk: Disk,
  files: readonly string[],
  ranges: NonNullable<QuarantineRequest['ranges']>
): Promise<readonly Source[]> {
  const sources: Source[] = []
  for (const { path, position, end = Infinity } of ranges) {
    sources.push({ path, position, bytes: Math.min(end, await fileBytes(disk, path)) - position, canLink: false })
  }
  for (const path of files) sources.push({ path, position: 0, bytes: await fileBytes(disk, path), canLink: true })
  return sources.filter(({ bytes }) => bytes > 0)
}

function rank(kind: QuarantineKind): number {
  return QUARANTINE_KINDS.indexOf(kind)
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
