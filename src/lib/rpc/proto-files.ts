// Lists, locates and parses the .proto files.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import protobuf from 'protobufjs'

import { assert } from '../base/assert.ts'

export const PROTO_FILES = [
  'weir/v1/data.proto',
  'weir/v1/records.proto',
  'weir/v1/groups.proto',
  'weir/v1/admin.proto',
  'weir/v1/queues.proto',
  'weir/v1/transactions.proto',
  'weir/v1/mirrors.proto',
  'weir/v1/backups.proto',
  'weir/v1/schemas.proto',
  'weir/v1/node.proto',
  'weir/v1/internal/link.proto',
  'weir/v1/internal/replica.proto',
  'weir/v1/internal/raft.proto'
]

/**
 * The proto/ directory is in the package root. The root is three levels above the source files, and four levels
 * above the compiled files.
 */
const found = ['../../../proto', '../../../../proto']
  .map((path) => fileURLToPath(new URL(path, import.meta.url)))
  .find((path) => existsSync(join(path, 'data.proto')))
assert(found !== undefined, 'the proto/ directory is missing from the installed package')
export const FLAT_PROTO_DIRECTORY = found
export const PROTO_DIRECTORY = join(found, '../src/proto')

export function parseProtos(): protobuf.Root {
  const root = new protobuf.Root()
  root.resolvePath = (_origin, target) => join(PROTO_DIRECTORY, target)
  root.loadSync(PROTO_FILES).resolveAll()
  return root
}

/** Returns the contents of the package in the JSON form of protobufjs. */
export function parseDefinitions(): Readonly<Record<string, protobuf.AnyNestedObject>> {
  return (parseProtos().lookup('weir.v1')!.toJSON() as protobuf.INamespace).nested!
}
