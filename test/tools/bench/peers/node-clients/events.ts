// The records of `make bench-clients`: keyed JSON events of about 200 bytes, as strings.

export interface Event {
  readonly key: string
  readonly value: string
}

export const PARTITIONS = 6
/** The batch size of the clients that collect records themselves. */
export const BATCH_BYTES = 131_072
/** The other clients send one batch per partition and call. This many events almost fill a batch for each partition. */
export const EVENTS_PER_CALL = 3_000

/** The same events are sent in every call, so that creating them is not measured. They contain only ASCII. */
export const EVENTS: readonly Event[] = Array.from({ length: EVENTS_PER_CALL }, (_, index) => {
  const user = `user-${100_000 + ((index * 7919) % 900_000)}`
  const value = JSON.stringify({
    id: `evt-${1_000_000 + index}`,
    type: ['page.viewed', 'cart.updated', 'order.placed'][index % 3],
    user,
    time: new Date(1_700_000_000_000 + index * 137).toISOString(),
    path: `/products/${index % 997}`,
    amount: (index * 31) % 10_000,
    currency: 'EUR',
    client: { os: 'android', version: '14.2.1' }
  })
  // Decode the key from bytes, so that it is a flat string like those that an application parses.
  return { key: Buffer.from(user).toString(), value }
})

/** Reads the length and the last byte of a key and a value, and returns their sum. */
export function checksumOf(key: Uint8Array, value: Uint8Array): number {
  return key.length + key[key.length - 1]! + value.length + value[value.length - 1]!
}

export const CHECKSUM_PER_CALL = EVENTS.reduce(
  (sum, { key, value }) => sum + checksumOf(Buffer.from(key), Buffer.from(value)),
  0
)
