// Fills a registry with what is hard to copy, and reads a registry back for comparison.

import { SchemaRegistryError } from '../../../../src/client/schema/registry-error.ts'
import type { SchemaDefinition, SchemaRegistry } from '../../../../src/client/schema/registry-types.ts'

export function avro(name: string, type = 'string'): SchemaDefinition {
  return { schema: JSON.stringify({ type: 'record', name, fields: [{ name: 'field', type }] }) }
}

/** Adds 7 versions with the ids 1 to 6, of which 3 are soft-deleted, and 2 levels. */
export async function fillRegistry(registry: SchemaRegistry): Promise<void> {
  await registry.setConfig({ compatibility: 'FULL' })
  await registry.setConfig({ compatibility: 'NONE' }, { subject: 'orders' })
  await registry.register('orders', avro('Order'))
  await registry.register('orders', avro('Order', 'int'))
  await registry.register('__proto__', avro('Order'))
  await registry.register('a/b.proto', { type: 'PROTOBUF', schema: 'syntax = "proto3"; message M { int32 a = 1; }' })
  await registry.register('json', { type: 'JSON', schema: '{"type":"string"}' })
  await registry.register('part', avro('Part'))
  await registry.register('machine', {
    ...avro('Machine', 'Part'),
    references: [{ name: 'Part', subject: 'part', version: 1 }]
  })
  await registry.deleteVersion('orders', 1)
  for (const subject of ['machine', 'part']) await registry.deleteSubject(subject)
}

export async function contentsOf(registry: SchemaRegistry): Promise<unknown> {
  const subjects = [undefined, ...(await registry.listSubjects())]
  return {
    all: await registry.listSchemas({ deleted: true }),
    live: await registry.listSchemas(),
    configs: await Promise.all(subjects.map((subject) => registry.getConfig({ subject }).catch(errorCodeOf)))
  }
}

export function errorCodeOf(error: unknown): number {
  if (error instanceof SchemaRegistryError) return error.errorCode
  throw error
}
