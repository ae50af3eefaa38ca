// How map entries, which are nested messages in a descriptor, count in message indexes.
//
// As in Confluent's registry, an entry counts if the schema was registered with it as a message, and not if `map<K, V>`
// implies it. Confluent's Java deserializer counts the messages in the text, but protoc rejects text that declares an
// entry. The canonical text therefore has `map<K, V>`, and an empty placeholder message where an entry shifts an index.

import { create, type DescMessage } from '@bufbuild/protobuf'
import { type DescriptorProto, DescriptorProtoSchema } from '@bufbuild/protobuf/wkt'

import { type Container, isMapEntry, messagesOf, type SourceFile } from './source-file.ts'

export function messagesInIndexOrder(
  container: Container,
  declaredEntries: ReadonlySet<DescriptorProto>
): DescriptorProto[] {
  const isImplied = (message: DescriptorProto): boolean => isMapEntry(message) && !declaredEntries.has(message)
  return messagesOf(container).toSorted((a, b) => Number(isImplied(a)) - Number(isImplied(b)))
}

/**
 * Returns the nested messages that an index may stand for. However the schema was registered, Confluent's Python client
 * counts entries and its JavaScript client does not. Implied entries may have stood anywhere in the producer's file.
 */
export function messagesAtIndex(
  { nestedMessages, proto }: DescMessage,
  index: number,
  declaredEntries: ReadonlySet<DescriptorProto>
): DescMessage[] {
  if (index < 0) return []
  const entries = proto.nestedType.length - nestedMessages.length
  const possible = nestedMessages.slice(Math.max(0, index - entries), index + 1)
  if (entries === 0 || !proto.nestedType.some((nested) => declaredEntries.has(nested))) return possible
  const counted = messagesInIndexOrder(proto, declaredEntries)[index]
  return possible.filter((type) => type === nestedMessages[index] || type.proto === counted)
}

/** Copies the messages of a container for clients that look indexes up in the descriptor. */
export function copyInIndexOrder(
  container: Container,
  declaredEntries: ReadonlySet<DescriptorProto>
): DescriptorProto[] {
  return messagesInIndexOrder(container, declaredEntries).map((message) =>
    Object.assign(create(DescriptorProtoSchema), message, { nestedType: copyInIndexOrder(message, declaredEntries) })
  )
}

export function placeholderName(entryName: string): string {
  return `${entryName}_IndexPlaceholder`
}

/** Returns the entries among the messages of one container that need a placeholder. */
export function entriesWithPlaceholders(messages: readonly DescriptorProto[], file: SourceFile): Set<DescriptorProto> {
  const last = messages.findLastIndex((message) => !isMapEntry(message))
  const entries = messages.filter((message, index) => index < last && isMapEntry(message))
  return new Set(entries.some((entry) => file.declaredEntries.has(entry)) ? entries : [])
}

/** Moves each entry that has a placeholder to the placeholder's position. */
export function replacePlaceholders(message: DescriptorProto, file: SourceFile): void {
  const entries = new Map(message.nestedType.filter(isMapEntry).map((entry) => [placeholderName(entry.name), entry]))
  const replaced = message.nestedType.map((nested) => {
    const entry = nested.field.length === 0 ? entries.get(nested.name) : undefined
    if (entry) file.declaredEntries.add(entry)
    return entry ?? nested
  })
  message.nestedType = [...new Set(replaced)]
}
