// Fills a cluster's schema registry, which format version 4 added, and its data contracts of version 5.

import type { Weir } from '../../../../src/client/types.ts'

const avro = (name: string, type: string) => JSON.stringify({ type: 'record', name, fields: [{ name: 'id', type }] })

/** Leaves a schema of each type, a reference, a deleted version, and a subject with its own compatibility and mode. */
export async function fillSchemas({ schemas }: Weir): Promise<void> {
  for (const type of ['int', 'long']) await schemas.register('order', { schema: avro('Order', type) })
  await schemas.deleteVersion('order', 1)
  const references = [{ name: 'Order', subject: 'order', version: 2 }]
  await schemas.register('refund', { schema: avro('Refund', 'Order'), references })
  await schemas.register('user', { type: 'PROTOBUF', schema: 'syntax = "proto3"; message User { string name = 1; }' })
  await schemas.register('note', { type: 'JSON', schema: '{"type":"string"}' })
  await schemas.setConfig({ compatibility: 'FULL' }, { subject: 'user' })
  await schemas.setMode('READONLY', { subject: 'user' })
}

/** Leaves a version with metadata and rules, a subject with defaults for them, and a schema with an imported GUID. */
export async function fillContracts({ schemas }: Weir): Promise<void> {
  const config = { compatibilityGroup: 'major', validateNewSchemas: false }
  await schemas.setConfig({ ...config, defaultMetadata: { properties: { owner: 'billing' } } }, { subject: 'payment' })
  await schemas.register('payment', {
    schema: avro('Payment', 'long'),
    metadata: { properties: { major: '1' }, tags: { 'Payment.id': ['PII'] } },
    ruleSet: {
      domainRules: [{ name: 'positive', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'message.id > 0' }]
    }
  })
  await schemas.setMode('IMPORT', { subject: 'imported' })
  const guid = '01234567-89ab-cdef-0123-456789abcdef'
  await schemas.register('imported', { schema: avro('Imported', 'long') }, { id: 500, version: 3, guid })
}
