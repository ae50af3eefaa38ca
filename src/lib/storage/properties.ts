// Reads and writes files of `key=value` or `key: value` lines, namely meta.properties and partition.metadata.

import { parseUuidText, uuidText } from './uuid-text.ts'

export const IDENTITY_FILE = 'meta.properties'
export const PARTITION_METADATA_FILE = 'partition.metadata'

/** Returns the key-value pairs in file order. Ignores comments and lines without a separator. */
export function parseProperties(text: string): readonly (readonly [key: string, value: string])[] {
  return text.split('\n').flatMap((line) => {
    const match = /^([^=:#]+)(?:=|: ?)([^]*)$/.exec(line)
    return match === null ? [] : [[match[1]!, match[2]!.trim()] as const]
  })
}

export function encodeProperties(properties: Readonly<Record<string, string | number>>): string {
  return Object.entries(properties)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('')
}

/** Encodes a partition.metadata file. `topicId` is 32 hex digits. */
export function encodePartitionMetadata(topicId: string): string {
  return `version: 0\ntopic_id: ${uuidText(topicId)}\n`
}

/** Returns the topic id as 32 hex digits, or undefined if the file is corrupt or has an unsupported version. */
export function decodePartitionMetadata(text: string): string | undefined {
  return parseUuidText(/^version: 0\ntopic_id: (\S+)\n?$/.exec(text)?.[1] ?? '')
}
