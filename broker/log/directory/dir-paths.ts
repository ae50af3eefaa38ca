// Maps the names of partitions, which key all stored state, to their directories. A directory has the name of its
// partition unless the file system requires an escaped name (see escaped-names.ts). An existing directory is never
// renamed for that reason, so its name also works on the disk that it came from, and for earlier releases.

import { weirError } from '../../../src/lib/base/error-code.ts'
import type { Disk, NamingRules } from '../../../src/lib/ports.ts'
import { escapeDeviceName, numberedName } from '../../../src/lib/storage/escaped-names.ts'
import { partitionNameOf } from '../../../src/lib/storage/file-names.ts'
import { decodePartitionMetadata, PARTITION_METADATA_FILE } from '../../../src/lib/storage/properties.ts'
import { readTextOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import { LOCK_FILE } from './identity.ts'

interface Location {
  readonly dir: string
  readonly disk: Disk
}

/** The topic ids in the replica state, by partition name. */
type StoredOwners = ReadonlyMap<string, { readonly topicId: string }>

export class DirPaths {
  /** The entries that are a second directory of their partition, which a copy over an earlier copy can leave. */
  readonly duplicates = new Set<string>()
  readonly #dir: string
  readonly #rules: NamingRules
  /** The directory entry of each partition name. On a disk without rules, only the escaped entries are listed. */
  readonly #entries = new Map<string, string>()
  /** The values of `#entries`, in lower case. */
  readonly #taken = new Set<string>()

  private constructor(dir: string, rules: NamingRules) {
    this.#dir = dir
    this.#rules = rules
  }

  /**
   * Changes nothing. `entries` is the listing of the locked data directory. Rejects with DiskError, and with WeirError
   * KAFKA_STORAGE_ERROR if a copy has merged two directories.
   */
  static async load(location: Location, entries: readonly string[], owners: StoredOwners): Promise<DirPaths> {
    const { dir, disk } = location
    const paths = new DirPaths(dir, await disk.namingRules(`${dir}/${LOCK_FILE}`))
    const chosen = new Map<string, string>()
    for (const entry of entries) {
      const name = partitionNameOf(entry)
      const other = chosen.get(name)
      const isBetter = other === undefined || (await readOwner(location, entry)) === (owners.get(name)?.topicId ?? '')
      if (other !== undefined) paths.duplicates.add(isBetter ? other : entry)
      if (isBetter) chosen.set(name, entry)
    }
    const { ignoresCase, reservesDeviceNames } = paths.#rules
    for (const [name, entry] of chosen)
      if (ignoresCase || reservesDeviceNames || entry !== name) paths.#assign(name, entry)
    for (const entry of paths.duplicates) paths.#taken.add(entry.toLowerCase())
    if (ignoresCase) await rejectMergedDirs(location, chosen, owners)
    return paths
  }

  /** Returns the directory of a partition, which need not exist. No other name gets that directory until `release`. */
  pathOf(name: string): string {
    return `${this.#dir}/${this.#entries.get(name) ?? this.#newEntry(name)}`
  }

  #newEntry(name: string): string {
    let entry = this.#rules.reservesDeviceNames ? escapeDeviceName(name) : name
    if (!this.#rules.ignoresCase) return entry
    for (let number = 1; this.#taken.has(entry.toLowerCase()); number++) entry = numberedName(name, number)
    this.#assign(name, entry)
    return entry
  }

  #assign(name: string, entry: string): void {
    this.#entries.set(name, entry)
    this.#taken.add(entry.toLowerCase())
  }

  /** The directory must not exist, and nothing may use its path afterward. */
  release(name: string): void {
    this.#taken.delete(this.#entries.get(name)?.toLowerCase() ?? '')
    this.#entries.delete(name)
  }
}

async function readOwner({ dir, disk }: Location, entry: string): Promise<string | undefined> {
  return decodePartitionMetadata((await readTextOrEmpty(disk, `${dir}/${entry}/${PARTITION_METADATA_FILE}`)) ?? '')
}

/** A copy to a disk that ignores case leaves one directory, with the name of one topic and the id of the other. */
async function rejectMergedDirs(
  location: Location,
  entries: ReadonlyMap<string, string>,
  owners: StoredOwners
): Promise<void> {
  const byFoldedName = new Map([...entries.values()].map((entry) => [entry.toLowerCase(), entry]))
  for (const [name, { topicId }] of owners) {
    const twin = entries.has(name) ? undefined : byFoldedName.get(name.toLowerCase())
    if (twin === undefined || (await readOwner(location, twin)) !== topicId) continue
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `${location.dir}/${twin} has files of both ${twin} and ${name}, because this disk ignores case`,
      `rename ${name} to ${numberedName(name, 1)} in the original data directory, and copy it again to an empty ` +
        `directory; or delete ${twin} to give up both replicas on this broker`
    )
  }
}
