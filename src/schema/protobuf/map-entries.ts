// Map entries are nested messages, so they shift the message indexes of the nested messages after them.
//
// Confluent's Java deserializer counts only the messages that a schema's text declares. If a writer registered its
// entries as messages, and therefore counts them, printing `map<K, V>` alone would make Java read another type, and
// protoc rejects declared entries. The canonical text therefore keeps their positions with empty placeholder messages.

import type { DescriptorProto } from '@bufbuild/protobuf/wkt'

import { isMapEntry, type SourceFile } from './source-file.ts'

export function placeholderName(entry: DescriptorProto): string {
  return `${entry.name}_IndexPlaceholder`
}

/** Returns the entries among the messages of one container that need a placeholder. */
export function entriesWithPlaceholders(messages: readonly DescriptorProto[], file: SourceFile): Set<DescriptorProto> {
  const last = messages.findLastIndex((message) => !isMapEntry(message))
  const entries = messages.filter((message, index) => index < last && isMapEntry(message))
  return new Set(entries.some((entry) => file.declaredEntries.has(entry)) ? entries : [])
}

/** Moves each entry that has a placeholder to the placeholder's position. */
export function replacePlaceholders(message: DescriptorProto, file: SourceFile): void {
  const entries = new Map(message.nestedType.filter(isMapEntry).map((entry) => [placeholderName(entry), entry]))
  const replaced = message.nestedType.map((nested) => {
    const entry = nested.field.length === 0 ? entries.get(nested.name) : undefined
    if (entry) file.declaredEntries.add(entry)
    return entry ?? nested
  })
  message.nestedType = [...new Set(replaced)]
}
