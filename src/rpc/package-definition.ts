// Descriptors of proto/*.proto for the reflection service. Only servers load this file.

import { loadSync, type PackageDefinition } from '@grpc/proto-loader'

import { PROTO_DIRECTORY, PROTO_FILES } from './proto-files.ts'

/** With those of `others`, and with field names as written. Reads the files each time. */
export function packageDefinition(others: readonly string[] = []): PackageDefinition {
  return loadSync([...PROTO_FILES, ...others], { includeDirs: [PROTO_DIRECTORY], keepCase: true })
}
