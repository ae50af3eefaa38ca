// Loads the descriptors of proto/*.proto for the reflection service. Only servers import this file.

import { basename } from 'node:path'

import { fromJSON, loadSync, type PackageDefinition } from '@grpc/proto-loader'

import { FLAT_PROTO_DIRECTORY, PROTO_FILES } from './proto-files.ts'

/** The standard type of Weir's error details. No .proto file imports it, but tools need it to print an error. */
export function errorInfoDefinition(): PackageDefinition {
  const fields = {
    reason: { type: 'string', id: 1 },
    domain: { type: 'string', id: 2 },
    metadata: { keyType: 'string', type: 'string', id: 3 }
  }
  return fromJSON({ nested: { google: { nested: { rpc: { nested: { ErrorInfo: { fields } } } } } } })
}

/** Loads Weir's .proto files and those in `others`, preserving field names. Reads the files on every call. */
export function packageDefinition(others: readonly string[] = []): PackageDefinition {
  // The loader merges a package into one file, which would get the Go and Java options of the last source.
  const flatCopies = PROTO_FILES.map((file) => basename(file))
  return loadSync([...flatCopies, ...others], { includeDirs: [FLAT_PROTO_DIRECTORY], keepCase: true })
}
