// Reads a base64 FileDescriptorProto, which Confluent's Python and JavaScript clients send instead of text.

import { Buffer } from 'node:buffer'

import { fromBinary } from '@bufbuild/protobuf'
import { type DescriptorProto, FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'

import { Decoder } from './decode.ts'
import { isMapEntry, type SourceFile, within } from './source-file.ts'

/** Every .proto declaration contains a character that base64 lacks. */
export function isDescriptor(text: string): boolean {
  return !/[^A-Za-z\d+/=\r\n]/.test(text.trim())
}

export function readDescriptor(text: string): SourceFile {
  const proto = within('the schema is neither .proto text nor a base64 FileDescriptorProto', () => {
    const bytes = Buffer.from(text, 'base64')
    // The library's decoder checks neither wire types nor the number of values.
    new Decoder().decode(FileDescriptorProtoSchema, bytes)
    const file = fromBinary(FileDescriptorProtoSchema, bytes)
    if (file.name === '' && file.messageType.length + file.enumType.length === 0)
      throw new Error('it has no name and no types')
    return file
  })
  return { proto, textOptions: new Map(), declaredEntries: new Set(proto.messageType.flatMap(findEntries)) }
}

function findEntries(message: DescriptorProto): DescriptorProto[] {
  return isMapEntry(message) ? [message] : message.nestedType.flatMap(findEntries)
}
