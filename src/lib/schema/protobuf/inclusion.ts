// Tells whether one file can replace another without any change to the values that its messages decode and encode.

import type { DescField, DescFile, DescMessage } from '@bufbuild/protobuf'

/** True if `wide` has every field and enum value that can be reached from the messages of `narrow`. */
export function includesFields(wide: DescFile, narrow: DescFile): boolean {
  const pairs = new Map<DescMessage, DescMessage | undefined>()
  const addMessages = (narrowOnes: readonly DescMessage[], wideOnes: readonly DescMessage[]) => {
    for (const [index, message] of narrowOnes.entries()) {
      pairs.set(message, wideOnes[index])
      addMessages(message.nestedMessages, wideOnes[index]?.nestedMessages ?? [])
    }
  }
  addMessages(narrow.messages, wide.messages)
  // The iteration also visits the pairs that it adds.
  for (const [message, other] of pairs) {
    if (other?.typeName !== message.typeName) return false
    const fields = new Map(other.fields.map((field) => [field.number, field]))
    for (const field of message.fields) {
      const found = fields.get(field.number)
      if (found === undefined || shapeOf(found) !== shapeOf(field)) return false
      if (field.enum?.values.some(({ number }) => found.enum!.value[number]?.name !== field.enum.value[number]!.name))
        return false
      if (field.message !== undefined && !pairs.has(field.message)) pairs.set(field.message, found.message)
    }
  }
  return true
}

function shapeOf(field: DescField): string {
  const { fieldKind, name, presence, scalar } = field
  return [name, fieldKind, presence, scalar, field.message?.typeName, field.enum?.typeName].join()
}
