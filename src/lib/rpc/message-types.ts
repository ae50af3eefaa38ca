// Builds each message type on first use. A client needs few of them, and building all would dominate its startup.

import protobuf from 'protobufjs'

import { enableEncodedRecords } from './codec.ts'
import { DEFINITIONS } from './proto-definitions.ts'

export const PACKAGE = 'weir.v1'

const root = new protobuf.Root()
const namespace = root.define(PACKAGE)

/** Returns the resolved type. Its name does not include the package. */
export function messageType(name: string): protobuf.Type {
  const added = addWithFieldTypes(name)
  root.resolveAll()
  for (const type of added) enableEncodedRecords(type)
  return namespace.lookupType(name)
}

function addWithFieldTypes(name: string): protobuf.Type[] {
  const definition = DEFINITIONS[name]
  // A scalar type has no definition.
  if (definition === undefined || namespace.get(name) !== null) return []
  const added = namespace.addJSON({ [name]: definition }).get(name)
  if (!(added instanceof protobuf.Type)) return []
  return [added, ...added.fieldsArray.flatMap(({ type }) => addWithFieldTypes(type))]
}
