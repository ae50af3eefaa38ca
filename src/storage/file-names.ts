// Builds and parses the names of the files and directories of a partition log, as Kafka spells them.

/** Checkpoints of a data directory: an offset of every partition. */
export const RECOVERY_POINTS_FILE = 'recovery-point-offset-checkpoint'
export const LOG_STARTS_FILE = 'log-start-offset-checkpoint'
export const HIGH_WATERMARKS_FILE = 'replication-offset-checkpoint'
/** Kafka writes it: the offset up to which each log is compacted. Logs that are never compacted are not in it. */
export const CLEANED_OFFSETS_FILE = 'cleaner-offset-checkpoint'
/** Ours: the offset before which each compacted log may lack tombstones and transaction markers. */
export const PURGED_OFFSETS_FILE = 'purged-offset-checkpoint'
/** Written by a clean shutdown, and removed by the next start. */
export const CLEAN_SHUTDOWN_FILE = '.kafka_cleanshutdown'
/** What a clean shutdown knew of all logs. It counts only beside the clean-shutdown file of the same process. */
export const LOG_SUMMARIES_FILE = 'log-summaries'
/** Space that a broker gives back when its volume is full. */
export const RESERVE_FILE = '.reserve'

/** Suffixes of files that have an offset as their name. */
export const LOG_SUFFIX = '.log'
export const INDEX_SUFFIX = '.index'
export const TIME_INDEX_SUFFIX = '.timeindex'
export const TXN_INDEX_SUFFIX = '.txnindex'
export const SNAPSHOT_SUFFIX = '.snapshot'
/** Appended to a whole file name: the file waits for its removal, or a compaction did not finish writing it. */
export const DELETED_SUFFIX = '.deleted'
export const CLEANED_SUFFIX = '.cleaned'
/** Appended to the name of a small file while it is written. */
export const TEMPORARY_SUFFIX = '.tmp'

const KINDS = [LOG_SUFFIX, INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX, SNAPSHOT_SUFFIX] as const
export type OffsetFileSuffix = (typeof KINDS)[number]

const OFFSET_DIGITS = 20
const OFFSET_FILE = /^(\d{20})(\.[a-z]+)$/
const NAME_LENGTH_MAX = 255

export interface OffsetFile {
  readonly offset: number
  readonly suffix: OffsetFileSuffix
}

/** `00000000000000000042.log` for (42, '.log'). */
export function offsetFileName(offset: number, suffix: OffsetFileSuffix): string {
  return offsetDigits(offset) + suffix
}

function offsetDigits(offset: number): string {
  return String(offset).padStart(OFFSET_DIGITS, '0')
}

/** The offset and kind of a file name; undefined for every other name, also for `….log.deleted`. */
export function parseOffsetFileName(name: string): OffsetFile | undefined {
  const match = OFFSET_FILE.exec(name)
  const suffix = KINDS.find((kind) => kind === match?.[2])
  const offset = Number(match?.[1])
  return suffix === undefined || !Number.isSafeInteger(offset) ? undefined : { offset, suffix }
}

const REPLACEMENT_SUFFIX = '.swap'
const REPLACEMENT_FILE = /^(\d{20})-(\d{20})\.swap$/

/** The .log file of a segment that takes the place of all with a base offset in [from, to): `FROM-TO.swap`. */
export function replacementFileName(from: number, to: number): string {
  return `${offsetDigits(from)}-${offsetDigits(to)}${REPLACEMENT_SUFFIX}`
}

function parseReplacementFileName(name: string): { readonly from: number; readonly to: number } | undefined {
  const match = REPLACEMENT_FILE.exec(name)
  return match === null ? undefined : { from: Number(match[1]), to: Number(match[2]) }
}

export interface Replacement {
  /** Name of the new .log file. */
  readonly file: string
  /** The name that it is to have. */
  readonly target: string
  /** Names of the files that it replaces. */
  readonly replaced: readonly string[]
}

/** The replacements that a crash interrupted in a log's directory with these files. */
export function unfinishedReplacements(names: readonly string[]): readonly Replacement[] {
  return names.flatMap((file) => {
    const range = parseReplacementFileName(file)
    if (range === undefined) return []
    const replaced = names.filter((name) => {
      const found = parseOffsetFileName(name)
      return (
        found !== undefined &&
        found.suffix !== SNAPSHOT_SUFFIX &&
        found.suffix !== TXN_INDEX_SUFFIX &&
        found.offset >= range.from &&
        found.offset < range.to
      )
    })
    return [{ file, target: offsetFileName(range.from, LOG_SUFFIX), replaced }]
  })
}

/** True for files that a crash left behind: they waited for their removal, or were not complete. */
export function isLeftover(name: string): boolean {
  return [DELETED_SUFFIX, CLEANED_SUFFIX, TEMPORARY_SUFFIX].some((suffix) => name.endsWith(suffix))
}

/** Why a partition directory is not in use: it waits for removal, or its replica is not assigned to this broker. */
export type DirSuffix = 'delete' | 'stray'

export interface PartitionDir {
  readonly topic: string
  readonly partition: number
  /** Undefined for a directory in use. With a suffix the topic may be cut short, since names have a maximal length. */
  readonly suffix: DirSuffix | undefined
}

/** `orders-eu-3` for ('orders-eu', 3). */
export function partitionDirName(topic: string, partition: number): string {
  return `${topic}-${partition}`
}

/** `orders-3.HEX-delete`. `id` (32 hex digits) tells apart directories of topics that had the same name. */
export function suffixedDirName(topic: string, partition: number, id: string, suffix: DirSuffix): string {
  const tail = `-${partition}.${id}-${suffix}`
  return topic.slice(0, NAME_LENGTH_MAX - tail.length) + tail
}

const PARTITION_DIR = /^([A-Za-z0-9._-]+)-(0|[1-9]\d{0,9})$/
const SUFFIXED_DIR = /^(.+)\.[0-9a-f]{32}-(delete|stray)$/

/** Undefined when `name` is not that of a partition's directory. Topics may contain dashes and dots. */
export function parsePartitionDir(name: string): PartitionDir | undefined {
  const suffixed = SUFFIXED_DIR.exec(name)
  const inUse = PARTITION_DIR.exec(suffixed?.[1] ?? name)
  const partition = Number(inUse?.[2])
  if (inUse?.[1] === undefined || partition > 0x7fffffff) return undefined
  return { topic: inUse[1], partition, suffix: suffixed === null ? undefined : (suffixed[2] as DirSuffix) }
}
