// Stores snapshots of the metadata image as files named snapshots/<index>-<term>.snapshot. A snapshot is written under
// a temporary name and then renamed, so a file with the final name is always complete and durable.

import { err, ok, type Result } from '../../src/lib/base/error-code.ts'
import { DiskError, type Disk } from '../../src/lib/ports.ts'
import { TEMPORARY_SUFFIX } from '../../src/lib/storage/file-names.ts'
import { decodeSnapshot, encodeSnapshotFile } from '../../src/lib/storage/metadata-snapshot.ts'
import { readSmallBytes, writeSmallFile } from '../../src/lib/storage/small-file.ts'
import type { Snapshot, SnapshotMeta } from '../raft/types.ts'

const FILE_BYTES_MAX = 2 ** 31

export class SnapshotFiles {
  readonly #disk: Disk
  readonly #dir: string

  private constructor(disk: Disk, dir: string) {
    this.#disk = disk
    this.#dir = dir
  }

  /** Creates `dir` if it does not exist, and removes partially written files. */
  static async open(disk: Disk, dir: string): Promise<SnapshotFiles> {
    await disk.makeDir(dir)
    for (const name of await disk.list(dir)) {
      if (name.endsWith(TEMPORARY_SUFFIX)) await disk.remove(`${dir}/${name}`)
    }
    return new SnapshotFiles(disk, dir)
  }

  pathOf(meta: SnapshotMeta): string {
    return `${this.#dir}/${meta.index}-${meta.term}.snapshot`
  }

  /** Resolves when the file is durable under its final name. After a DiskError, the call may be retried. */
  async write(snapshot: Snapshot): Promise<void> {
    const path = this.pathOf(snapshot)
    try {
      await writeSmallFile(this.#disk, path, ...encodeSnapshotFile(snapshot))
    } catch (error) {
      // Remove the partial file, because smaller writes may need the remaining free space.
      if (error instanceof DiskError) await this.#disk.remove(path + TEMPORARY_SUFFIX)
      throw error
    }
  }

  /** Reads a snapshot. Returns an error if the file is missing or corrupt. Rejects with DiskError if the read fails. */
  async read(meta: SnapshotMeta): Promise<Result<Snapshot>> {
    const path = this.pathOf(meta)
    const bytes = await readSmallBytes(this.#disk, path, FILE_BYTES_MAX)
    if (bytes === undefined) return err('KAFKA_STORAGE_ERROR', `snapshot ${path} is missing`)
    const { problem, ...snapshot } = decodeSnapshot(bytes)
    const { index, term } = snapshot
    const wrong =
      problem ?? (index === meta.index && term === meta.term ? undefined : `contains snapshot ${index}-${term}`)
    return wrong === undefined ? ok(snapshot) : err('KAFKA_STORAGE_ERROR', `snapshot ${path} ${wrong}`)
  }

  /** Lists the stored snapshots, newest first. */
  async list(): Promise<readonly SnapshotMeta[]> {
    const metas = (await this.#disk.list(this.#dir)).flatMap((name): SnapshotMeta[] => {
      const match = /^(\d{1,16})-(\d{1,16})\.snapshot$/.exec(name)
      return match === null ? [] : [{ index: Number(match[1]), term: Number(match[2]) }]
    })
    return metas.sort((left, right) => right.index - left.index || right.term - left.term)
  }

  async remove(meta: SnapshotMeta): Promise<void> {
    await this.#disk.remove(this.pathOf(meta))
  }
}
