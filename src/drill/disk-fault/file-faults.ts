// Computes what a disk fault does to a file or a directory. A fault that would change no data is not applicable.

import type { Random } from '../../lib/ports.ts'
import { shuffled } from './shuffle.ts'

export const FAULTS = ['flip', 'truncate', 'delete', 'roll back'] as const
export type FileFault = (typeof FAULTS)[number]

/** The contents of the files in a data directory, by relative path. */
export type DiskImage = ReadonlyMap<string, Uint8Array>

export interface DiskHistory {
  readonly current: DiskImage
  readonly earlier: readonly DiskImage[]
}

export interface DiskChange {
  readonly fault: FileFault
  /** The path of a file. The path of a directory ends with a slash, and that of the whole disk is empty. */
  readonly path: string
  /** If true, `path` is removed before `writes` are applied. */
  readonly removes: boolean
  readonly writes: DiskImage
  readonly description: string
}

/** Journal frames start at multiples of this size, after padding. */
const BLOCK_BYTES = 4096

/** Returns the change, or the reason why there is none. In a directory, a flip or a truncation affects every file. */
export function changeOf(fault: FileFault, path: string, disk: DiskHistory, random: Random): DiskChange | string {
  const description = `${fault} ${path === '' ? 'the whole disk' : path}`
  if (fault === 'delete') return { fault, path, removes: true, writes: new Map(), description }
  const files = filesAt(disk.current, path)
  if (fault === 'roll back') {
    const versions = shuffled(disk.earlier, random).map((image) => filesAt(image, path))
    const writes = versions.find((version) => version.size > 0 && !hasSameData(version, files))
    return writes === undefined ? 'no earlier version differs' : { fault, path, removes: true, writes, description }
  }
  const writes = new Map<string, Uint8Array>()
  let detail = ''
  for (const [file, bytes] of files) {
    const data = withoutTrailingZeros(bytes)
    if (data.length === 0) continue
    const position = pickPosition(data, random)
    const changed = new Uint8Array(fault === 'flip' ? bytes : bytes.subarray(0, position))
    if (fault === 'flip') changed[position]! ^= 1 << random.below(8)
    writes.set(file, changed)
    if (file === path) detail = ` at byte ${position} of ${data.length}`
  }
  return writes.size === 0
    ? 'it holds no data'
    : { fault, path, removes: false, writes, description: description + detail }
}

/** Returns the files that still start with the content that a flip in `changes` gave them. */
export function stillFlipped(changes: readonly DiskChange[], read: DiskImage['get']): readonly string[] {
  const flipped = changes.flatMap(({ fault, writes }) => (fault === 'flip' ? [...writes] : []))
  return flipped.flatMap(([path, bytes]) => {
    // A checkpoint is replaced rather than appended to, and a longer one can really have the flipped entry count.
    const now = path.endsWith('-checkpoint') ? read(path) : read(path)?.subarray(0, bytes.length)
    return now !== undefined && Buffer.compare(now, bytes) === 0 ? [path] : []
  })
}

function filesAt(image: DiskImage, path: string): DiskImage {
  if (path === '' || path.endsWith('/')) return new Map([...image].filter(([file]) => file.startsWith(path)))
  const bytes = image.get(path)
  return new Map(bytes && [[path, bytes]])
}

function hasSameData(one: DiskImage, other: DiskImage): boolean {
  return (
    one.size === other.size &&
    [...one].every(
      ([file, bytes]) =>
        other.has(file) && Buffer.compare(withoutTrailingZeros(bytes), withoutTrailingZeros(other.get(file)!)) === 0
    )
  )
}

function withoutTrailingZeros(bytes: Uint8Array): Uint8Array {
  let end = bytes.length
  while (end > 0 && bytes[end - 1] === 0) end--
  return bytes.subarray(0, end)
}

/** Picks a nonzero byte or one of the seven before it. This skips padding, but not the high bytes of an integer. */
function pickPosition(data: Uint8Array, random: Random): number {
  let position = random.below(data.length)
  while (data[position] === 0) position = random.below(data.length)
  return position - random.below(Math.min(8, (position % BLOCK_BYTES) + 1))
}
