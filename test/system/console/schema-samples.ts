// Schemas and records for the console's tests of decoding.

import { createSerializer } from '../../../src/client/schema/serializer.ts'
import type { Weir } from '../../../src/client/types.ts'

/** A double would round this to an even number. */
export const BIG_ID = '9007199254740993'
export const ORDER_FIELDS = [
  { name: 'id', type: 'long' },
  { name: 'note', type: 'string' }
]
export const UNKNOWN_SCHEMA = Uint8Array.of(0, 0, 0, 3, 231, 1, 2)

export function avroRecord(name: string, fields: readonly object[]): { readonly schema: string } {
  return { schema: JSON.stringify({ type: 'record', name, namespace: 'shop', fields }) }
}

export function orderJson(note: string): string {
  return `{"id":${BIG_ID},"note":${JSON.stringify(note)}}`
}

/** Registers the subjects `orders-value` (id 1) and `orders-key` (id 2), and returns a function that encodes an order. */
export async function registerOrders({
  schemas
}: Weir): Promise<(note: string) => { topic: string; key: Uint8Array; value: Uint8Array }> {
  await schemas.register('orders-value', avroRecord('Order', ORDER_FIELDS))
  await schemas.register('orders-key', { schema: '"string"' })
  const keys = await createSerializer(schemas, { subject: 'orders-key' })
  const values = await createSerializer(schemas, { subject: 'orders-value' })
  return (note) => ({
    topic: 'orders',
    key: keys.serializeJson('"eu"')!,
    value: values.serializeJson(orderJson(note))!
  })
}
