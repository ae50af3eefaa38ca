// Schemas for the Protobuf tests.

import { readFileSync } from 'node:fs'

import { fromBinary, toBinary } from '@bufbuild/protobuf'
import { type FileDescriptorProto, FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt'

import { protobufFormat, type ProtobufSchema } from '../../../../src/lib/schema/protobuf/protobuf-format.ts'

const FIXTURES = new URL('../../../../../test/fixtures/protobuf/', import.meta.url)

export const PROTO3 = 'syntax = "proto3";'

export function parse(text: string, references: Record<string, string> = {}): ProtobufSchema {
  return protobufFormat.parse(
    text,
    Object.entries(references).map(([name, schema]) => ({ name, schema }))
  )
}

export function fixtureText(name: string): string {
  return readFileSync(new URL(`${name}.proto`, FIXTURES), 'utf8')
}

/** The descriptor that protoc generated from a fixture. */
export function fixtureDescriptor(name: string): FileDescriptorProto {
  const set = fromBinary(FileDescriptorSetSchema, readFileSync(new URL('descriptors.binpb', FIXTURES)))
  return set.file.find((file) => file.name === `${name}.proto`) as FileDescriptorProto
}

export function toBase64(file: FileDescriptorProto): string {
  return Buffer.from(toBinary(FileDescriptorProtoSchema, file)).toString('base64')
}

export function descriptorOf(schema: ProtobufSchema): FileDescriptorProto {
  return fromBinary(FileDescriptorProtoSchema, Buffer.from(schema.serialized, 'base64'))
}
