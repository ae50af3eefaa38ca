// The object that marks an archive. A broker writes only to a bucket in which it finds the identity of its archive.

import type { Bucket } from './bucket.ts'
import { decodeObject, type ObjectFormat } from './envelope.ts'

export interface ArchiveIdentity {
  readonly archiveId: string
  readonly clusterId: string
  readonly createdMs: number
}

export const ARCHIVE_IDENTITY: ObjectFormat<ArchiveIdentity> = {
  kind: 'identity',
  version: 1,
  write(writer, { archiveId, clusterId, createdMs }) {
    writer.string(archiveId)
    writer.string(clusterId)
    writer.int64(createdMs)
  },
  read: (reader) => ({ archiveId: reader.string(), clusterId: reader.string(), createdMs: reader.int64() })
}

export function identityKey(archiveId: string): string {
  return `${archiveId}/identity`
}

export function readIdentity(bucket: Bucket, archiveId: string): Promise<ArchiveIdentity> {
  return bucket.get(identityKey(archiveId), (bytes) => decodeObject(ARCHIVE_IDENTITY, bytes))
}
