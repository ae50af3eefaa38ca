// Loads the descriptors of proto/weir/v1 for the reflection service. Only servers import this file.

import { loadSync, type PackageDefinition } from '@grpc/proto-loader'

import { PROTO_DIRECTORY, PROTO_FILES } from './proto-files.ts'

/** Loads Weir's .proto files and those in `others`, preserving field names. Reads the files on every call. */
export function packageDefinition(others: readonly string[] = []): PackageDefinition {
  return loadSync([...PROTO_FILES, ...others], { includeDirs: [PROTO_DIRECTORY], keepCase: true })
}
