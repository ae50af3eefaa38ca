// The directories of the partitions in a data directory: whose they are, and their creation, deletion and setting
// aside. Methods reject with DiskError.

import { DiskError, type Disk, type Logger, type Random } from '../../../src/ports.ts'
import {
  CLEAN_SHUTDOWN_FILE,
  LOG_SUFFIX,
  LOG_SUMMARIES_FILE,
  parseOffsetFileName,
  parsePartitionDir,
  suffixedDirName
} from '../../../src/storage/file-names.ts'
import {
  decodePartitionMetadata,
  encodePartitionMetadata,
  PARTITION_METADATA_FILE
} from '../../../src/storage/properties.ts'
import { createSmallFile, readSmallFile, writeSmallFile } from '../../../src/storage/small-file.ts'
import { DirectorySync } from './directory-sync.ts'

export interface PartitionDirsDependencies {
  readonly dir: string
  readonly disk: Disk
  readonly random: Random
  readonly logger: Logger
}

/** `new`: it was just made. `owned`: it names this topic id. `adopted`: it did not, and its files must be recovered. */
export type Claimed = 'new' | 'owned' | 'adopted'

export class PartitionDirs {
  readonly #deps: PartitionDirsDependencies
  readonly #sync: DirectorySync
  /** The directories that were there at the start, or were claimed since: a new one costs no look at the disk. */
  readonly #known: Set<string>
  #beginning: Promise<void> | undefined
  #hasBegunChanges = false

  constructor(deps: PartitionDirsDependencies, names: ReadonlySet<string>) {
    this.#known = new Set(names)
    this.#deps = deps
    this.#sync = new DirectorySync(deps.disk, deps.dir)
  }

  get hasBegunChanges(): boolean {
    return this.#hasBegunChanges
  }

  /**
   * Must resolve before the first change to a log or checkpoint. It durably removes the files of the clean shutdown, so
   * that a crash from now on is seen as one, and finishes interrupted deletions. After a failure it may be tried again.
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
      else if (parsePartitionDir(name)?.suffix === 'delete') await this.#finishDeletion(`${dir}/${name}`)
    }
    // Directories that a killed process created a moment ago must also survive a power loss from now on.
    await disk.syncDir(dir)
  }

  /** A failure only costs space, so it must not keep the other partitions offline. The next start tries again. */
  async #finishDeletion(path: string): Promise<void> {
    try {
      await this.#deps.disk.remove(path)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#deps.logger.error('the directory of a deleted partition could not be removed', { code: error.code, path })
    }
  }

  /** Makes the directory that of this topic id. Awaits `forgetOffsets` before a log begins anew in it. */
  async claim(name: string, topicId: string, forgetOffsets: () => Promise<void>): Promise<Claimed> {
    const { disk, logger } = this.#deps
    const dir = `${this.#deps.dir}/${name}`
    const path = `${dir}/${PARTITION_METADATA_FILE}`
    const isKnown = this.#known.has(name)
    this.#known.add(name)
    const text = isKnown ? await readSmallFile(disk, path) : undefined
    if (text === undefined && !(isKnown && (await disk.exists(dir)))) {
      await forgetOffsets()
      await disk.makeDir(dir)
      await createSmallFile(disk, path, encodePartitionMetadata(topicId))
      await this.#sync.sync()
      return 'new'
    }
    const owner = decodePartitionMetadata(text ?? '')
    if (owner === topicId) return 'owned'
    const files = await disk.list(dir)
    if (owner === undefined && files.some((file) => parseOffsetFileName(file)?.suffix === LOG_SUFFIX)) {
      // The file is written before the first batch, so it was lost. To begin anew would lose a replica that others
      // count on.
      logger.error('partition.metadata is missing or garbled: the log is taken to be of this topic', { dir, topicId })
    } else {
      // A directory without an owner and without a log was being created when the process died.
      if (owner !== undefined) await this.setAside(name, { reason: 'it belongs to another topic id', owner })
      await forgetOffsets()
      await disk.makeDir(dir)
    }
    await writeSmallFile(disk, path, encodePartitionMetadata(topicId))
    await this.#sync.sync()
    return 'adopted'
  }

  /** Names of the directories in use. */
  async list(): Promise<readonly string[]> {
    const names = await this.#deps.disk.list(this.#deps.dir)
    return names.filter((name) => {
      const found = parsePartitionDir(name)
      return found !== undefined && found.suffix === undefined
    })
  }

  /** Keeps the directory, if there is one, under another name for a person to look at. Durable when it resolves. */
  async setAside(name: string, why: { readonly reason: string; readonly owner?: string }): Promise<void> {
    const { disk, dir, logger, random } = this.#deps
    if (!(await disk.exists(`${dir}/${name}`))) return
    const { topic, partition } = parsePartitionDir(name)!
    const aside = suffixedDirName(topic, partition, random.id(), 'stray')
    logger.warn('partition directory set aside', { name, aside, ...why })
    await disk.rename(`${dir}/${name}`, `${dir}/${aside}`)
    await this.#sync.sync()
  }

  /** After a crash the directory is whole, or has a name for which the next start removes it. */
  async remove(name: string, topicId: string): Promise<void> {
    const { disk, dir } = this.#deps
    const { topic, partition } = parsePartitionDir(name)!
    const doomed = `${dir}/${suffixedDirName(topic, partition, topicId, 'delete')}`
    await disk.rename(`${dir}/${name}`, doomed)
    this.#known.delete(name)
    await this.#sync.sync()
    await disk.remove(doomed)
  }
}
