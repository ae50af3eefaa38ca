// Creates and deletes the partition directories in a data directory, and checks their topic ids. A stray directory is
// renamed with a `-stray` suffix rather than deleted. Methods reject with DiskError on an I/O failure.

import { DiskError, type Disk, type Logger, type Random } from '../../../src/lib/ports.ts'
import {
  CLEAN_SHUTDOWN_FILE,
  LOG_SUFFIX,
  LOG_SUMMARIES_FILE,
  parseOffsetFileName,
  parsePartitionDir,
  partitionNameOf,
  suffixedDirName
} from '../../../src/lib/storage/file-names.ts'
import {
  decodePartitionMetadata,
  encodePartitionMetadata,
  PARTITION_METADATA_FILE
} from '../../../src/lib/storage/properties.ts'
import { createSmallFile, writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { readTextOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import { STALE } from '../segment/pooled-file.ts'
import type { DirPaths } from './dir-paths.ts'
import { DirectorySync } from './directory-sync.ts'
import { StrayDirs } from './stray-dirs.ts'

/** Two random ids agree in this many of their 32 hex digits with a probability below 10^-18. */
const EQUAL_DIGITS_MIN = 24

export interface PartitionDirsDependencies {
  readonly dir: string
  readonly disk: Disk
  readonly random: Random
  readonly logger: Logger
}

/**
 * The outcome of claiming a partition directory:
 *   - `new`: the directory was just created.
 *   - `owned`: the directory already had the requested topic id.
 *   - `adopted`: the directory did not durably have that topic id, and its files must be recovered.
 */
export type ClaimResult = 'new' | 'owned' | 'adopted'

interface AsideReason {
  readonly reason: string
  readonly owner?: string
}

export class PartitionDirs {
  readonly strays: StrayDirs
  readonly #deps: PartitionDirsDependencies
  readonly #paths: DirPaths
  readonly #sync: DirectorySync
  /**
   * The names of the directories that existed at startup or were passed to `claim` later. No other partition directory
   * exists, unless a faulty disk has brought it back.
   */
  readonly #known: Set<string>
  /** The directories that `claim` has begun to change, and whose name or topic id may not be durable yet. */
  readonly #unsynced = new Set<string>()
  #beginning: Promise<void> | undefined
  #hasBegunChanges = false

  constructor(deps: PartitionDirsDependencies, names: ReadonlySet<string>, paths: DirPaths) {
    this.#paths = paths
    this.#known = new Set(names)
    this.strays = new StrayDirs(deps.disk, deps.dir, names)
    this.#deps = deps
    this.#sync = new DirectorySync(deps.disk, deps.dir)
  }

  get hasBegunChanges(): boolean {
    return this.#hasBegunChanges
  }

  mayExist(name: string): boolean {
    return this.#known.has(name)
  }

  /** See `DirPaths.pathOf`. */
  pathOf(name: string): string {
    return this.#paths.pathOf(name)
  }

  /** Frees the path of a partition that has no directory. No log or pending operation may have that path. */
  releaseIfRemoved(name: string): void {
    if (!this.#known.has(name)) this.#paths.release(name)
  }

  /**
   * Prepares the data directory for writes, and must resolve before the first change to a log or checkpoint. It durably
   * deletes the clean-shutdown files, so that a later crash is detected, and finishes interrupted deletions. It can be
   * retried after a failure.
   */
  beginChanges(): Promise<void> {
    this.#beginning ??= this.#removeLeftovers().then(
      () => {
        this.#hasBegunChanges = true
      },
      (error: unknown) => {
        this.#beginning = undefined
        throw error
      }
    )
    return this.#beginning
  }

  async #removeLeftovers(): Promise<void> {
    const { disk, dir } = this.#deps
    for (const name of this.#known) {
      if (name === CLEAN_SHUTDOWN_FILE || name === LOG_SUMMARIES_FILE) await disk.remove(`${dir}/${name}`)
      else if (parsePartitionDir(name)?.suffix === 'delete') await this.#finishDeletion(name)
    }
    for (const entry of this.#paths.duplicates) {
      await this.#moveAside(partitionNameOf(entry), `${dir}/${entry}`, { reason: 'the partition has two directories' })
    }
    // This fsync also makes durable any directories that the previous process created just before it was killed.
    await disk.syncDir(dir)
  }

  /**
   * Deletes the directory of a deleted partition. A failure is only logged, because it merely wastes space and should
   * not keep other partitions offline. The deletion is retried at the next startup.
   */
  async #finishDeletion(name: string): Promise<void> {
    const path = this.pathOf(name)
    try {
      await this.#deps.disk.remove(path)
      this.#paths.release(name)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.logger.error('failed to remove the directory of a deleted partition', { code: error.code, path })
    }
  }

  /**
   * Durably assigns the directory `name` to `topicId`. `storedOwner` is its topic id in the replica state. Before a new
   * log starts in the directory, awaits `forgetOffsets` with the previous owner. It can be retried after a failure.
   */
  async claim(
    name: string,
    topicId: string,
    storedOwner: string | undefined,
    forgetOffsets: (owner?: string) => Promise<void>
  ): Promise<ClaimResult> {
    const { disk, logger } = this.#deps
    const dir = this.pathOf(name)
    const path = `${dir}/${PARTITION_METADATA_FILE}`
    const isKnown = this.#known.has(name)
    if (!isKnown) await this.setAside(name, { reason: 'the directory appeared while the broker was running' })
    this.#known.add(name)
    const text = isKnown ? await readTextOrEmpty(disk, path) : undefined
    if (text === undefined && !(isKnown && (await disk.exists(dir)))) {
      await forgetOffsets()
      await disk.makeDir(dir)
      await this.#writeOwner(name, topicId, createSmallFile)
      return 'new'
    }
    const found = decodePartitionMetadata(text ?? '')
    const owner = findOtherOwner(topicId, storedOwner, found)
    if (owner === undefined && found === topicId) {
      if (!this.#unsynced.has(name)) return 'owned'
      await this.#writeOwner(name, topicId, writeSmallFile)
      return 'adopted'
    }
    const files = await disk.list(dir)
    if (owner === undefined && files.some((file) => parseOffsetFileName(file)?.suffix === LOG_SUFFIX)) {
      // The directory has log files but no valid partition.metadata. That file is always written before the first
      // batch, so it was lost later. Starting with an empty log would discard a replica that the cluster relies on.
      logger.error('partition.metadata is missing or corrupt; the broker assumes that the log belongs to this topic', {
        dir,
        topicId
      })
    } else {
      // A directory with neither a topic id nor a log file was still being created when the process crashed.
      if (owner !== undefined) await this.setAside(name, { reason: 'the directory belongs to another topic id', owner })
      await forgetOffsets(owner)
      this.#known.add(name)
      await disk.makeDir(dir)
    }
    await this.#writeOwner(name, topicId, writeSmallFile)
    return 'adopted'
  }

  /** Writes the topic id into the directory `name`, and makes the name of the directory durable. */
  async #writeOwner(name: string, topicId: string, write: typeof createSmallFile): Promise<void> {
    this.#unsynced.add(name)
    await write(this.#deps.disk, `${this.pathOf(name)}/${PARTITION_METADATA_FILE}`, encodePartitionMetadata(topicId))
    await this.#sync.sync()
    this.#unsynced.delete(name)
  }

  exists(name: string): Promise<boolean> {
    return this.#deps.disk.exists(this.pathOf(name))
  }

  /** Unlike `claim`, this requires evidence of the owner. `storedOwner` is the topic id in the replica state. */
  async isOwnedBy(name: string, topicId: string, storedOwner: string | undefined): Promise<boolean> {
    const { disk } = this.#deps
    if (!this.#known.has(name) || (storedOwner ?? topicId) !== topicId || !(await this.exists(name))) return false
    const found = decodePartitionMetadata(
      (await readTextOrEmpty(disk, `${this.pathOf(name)}/${PARTITION_METADATA_FILE}`)) ?? ''
    )
    return (storedOwner ?? found) !== undefined && findOtherOwner(topicId, storedOwner, found) === undefined
  }

  /** The new name is durable only after `sync`. */
  async rename(from: string, to: string): Promise<void> {
    this.#known.add(to)
    await this.#deps.disk.rename(this.pathOf(from), this.pathOf(to))
    this.#known.delete(from)
  }

  sync(): Promise<void> {
    return this.#sync.sync()
  }

  listAll(): Promise<readonly string[]> {
    return this.#deps.disk.list(this.#deps.dir).then((entries) => entries.map(partitionNameOf))
  }

  /** Returns the names of the partition directories that have no suffix. */
  async list(): Promise<readonly string[]> {
    return (await this.listAll()).filter(isLogDir)
  }

  /**
   * Renames the directory, if it exists, to a `-stray` name so that an operator can inspect it. The rename is durable
   * when the promise resolves.
   */
  async setAside(name: string, why: AsideReason): Promise<void> {
    if (!(await this.#moveAside(name, this.pathOf(name), why))) return
    this.#known.delete(name)
    await this.#sync.sync()
  }

  /** Resolves with false if `path` does not exist. */
  async #moveAside(name: string, path: string, why: AsideReason): Promise<boolean> {
    const { disk, logger, random } = this.#deps
    if (!(await disk.exists(path))) return false
    const { topic, partition } = parsePartitionDir(name)!
    const aside = suffixedDirName(topic, partition, random.id(), 'stray')
    logger.warn('renaming stray partition directory', { name, aside, ...why })
    await disk.rename(path, this.pathOf(aside))
    this.strays.add(aside)
    return true
  }

  /**
   * Deletes a partition directory. After a crash, the directory is either intact or has a `-delete` suffix, in which
   * case it is removed at the next startup.
   */
  async remove(name: string, topicId: string): Promise<void> {
    const { disk } = this.#deps
    const { topic, partition, suffix } = parsePartitionDir(name)!
    const deleted = suffixedDirName(topic, partition, topicId, 'delete')
    if (await disk.exists(this.pathOf(name))) await disk.rename(this.pathOf(name), this.pathOf(deleted))
    if (suffix !== undefined) this.#paths.release(name)
    this.#known.delete(name)
    await this.#sync.sync()
    await this.#finishDeletion(deleted)
  }
}

/** Rewrites the partition.metadata in `dir`, the directory of an open log, if it is missing or corrupt. */
export async function repairOwner(
  { dir, disk, logger }: Omit<PartitionDirsDependencies, 'random'>,
  topicId: string
): Promise<void> {
  const path = `${dir}/${PARTITION_METADATA_FILE}`
  const text = (await readTextOrEmpty(disk, path)) ?? ''
  const found = decodePartitionMetadata(text)
  // Decoding ignores the last four bits of a base64url id. Format version 1 has the id in hex digits.
  if (text === encodePartitionMetadata(topicId) || (found === topicId && text.includes(topicId))) return
  if (findOtherOwner(topicId, undefined, found) !== undefined) {
    throw new DiskError(STALE, path, `${path} names the topic id ${found}, expected ${topicId}`)
  }
  logger.warn('rewriting a missing or corrupt file', { path })
  await writeSmallFile(disk, path, encodePartitionMetadata(topicId))
}

/** Returns true for the name of a partition directory that has no suffix. */
export function isLogDir(name: string): boolean {
  const found = parsePartitionDir(name)
  return found !== undefined && found.suffix === undefined
}

/**
 * Returns the topic id of a directory if it belongs to a topic other than `topicId`. `found` is the id in its
 * partition.metadata, which has no checksum. Topic ids are random, so one that shares most digits with `topicId` is a
 * corrupt copy of it. An unrelated one means that the directory is older than the topic, whatever the stored state says.
 */
function findOtherOwner(topicId: string, stored: string | undefined, found: string | undefined): string | undefined {
  if (stored !== undefined && stored !== topicId) return stored
  const equalDigits = found?.split('').filter((digit, index) => digit === topicId[index]).length ?? 0
  return equalDigits >= EQUAL_DIGITS_MIN ? undefined : found
}
