// Decodes the keys of record headers. Consecutive records usually have the same keys in the same order, and comparing a
// key with the previous one is several times cheaper than decoding it.

const CACHED_KEYS_MAX = 32
const CACHED_KEY_BYTES_MAX = 128

// Malformed UTF-8 in a header key is decoded as replacement characters, so that one bad record cannot stop a consumer.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
/** The most recently decoded key at each header index. */
const recentKeys = new Array<string>(CACHED_KEYS_MAX).fill('')

/** Decodes the key of a record's header number `index`, which consists of the `length` bytes at `at`. */
export function decodeHeaderKey(bytes: Uint8Array, at: number, length: number, index: number): string {
  const isCacheable = index < CACHED_KEYS_MAX && length <= CACHED_KEY_BYTES_MAX
  if (isCacheable && equalsAscii(recentKeys[index]!, bytes, at, length)) return recentKeys[index]!
  const key = decoder.decode(bytes.subarray(at, at + length))
  if (isCacheable) recentKeys[index] = key
  return key
}

function equalsAscii(text: string, bytes: Uint8Array, at: number, length: number): boolean {
  if (text.length !== length) return false
  for (let index = 0; index < length; index++) {
    const byte = bytes[at + index]!
    if (byte >= 0x80 || byte !== text.charCodeAt(index)) return false
  }
  return true
}
