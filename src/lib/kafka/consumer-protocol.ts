// Encodes and decodes the subscriptions and assignments that members with protocol type `consumer` exchange in
// JoinGroup and SyncGroup. Brokers forward these bytes unchanged, but also parse them, for example to find a group's
// topics.

import { ByteReader } from '../base/bytes.ts'
import { err, ok, type Result } from '../base/error-code.ts'
import { codecFor, startDecoding } from './message-codec.ts'
import { PartsWriter } from './parts-writer.ts'
import { bytes, int32, list, string, type Received, type Sent, type Shape } from './schema.ts'

export const LATEST = 3

const SUBSCRIPTION = {
  topics: list(string),
  userData: bytes.nullable(),
  ownedPartitions: list({ topic: string, partitions: list(int32) }).from(1),
  generationId: int32.from(2).or(-1),
  rackId: string.from(3).nullable(3)
} as const satisfies Shape

const ASSIGNMENT = {
  assignedPartitions: list({ topic: string, partitions: list(int32) }),
  userData: bytes.nullable()
} as const satisfies Shape

export type ConsumerSubscription = Received<typeof SUBSCRIPTION>
export type ConsumerAssignment = Received<typeof ASSIGNMENT>

export function readConsumerSubscription(from: Uint8Array): Result<ConsumerSubscription> {
  return read(SUBSCRIPTION, from)
}

/**
 * Returns the subscribed topics, or undefined if the subscription is malformed. Only the version 0 fields are read,
 * because some clients declare a later version but omit its fields.
 */
export function readSubscribedTopics(from: Uint8Array): readonly string[] | undefined {
  const subscription = read(SUBSCRIPTION, from, 0)
  return subscription.ok ? subscription.value.topics : undefined
}

export function readConsumerAssignment(from: Uint8Array): Result<ConsumerAssignment> {
  return read(ASSIGNMENT, from)
}

export function writeConsumerSubscription(value: Sent<typeof SUBSCRIPTION>, version = LATEST): Uint8Array {
  return write(SUBSCRIPTION, value, version)
}

export function writeConsumerAssignment(value: Sent<typeof ASSIGNMENT>, version = LATEST): Uint8Array {
  return write(ASSIGNMENT, value, version)
}

/** Newer versions only append fields, so an unknown version is decoded as the latest known version. */
function read<S extends Shape>(shape: S, from: Uint8Array, latest = LATEST): Result<Received<S>> {
  const reader = new ByteReader(from)
  const version = reader.int16()
  if (version < 0) reader.fail(`invalid version ${version}`)
  const value =
    reader.fault === undefined
      ? codecFor(shape, { version: Math.min(version, latest), flexible: false }).read(startDecoding(reader))
      : undefined
  return reader.fault === undefined
    ? ok(value as Received<S>)
    : err('INVALID_REQUEST', `malformed consumer subscription or assignment: ${reader.fault}`)
}

function write(shape: Shape, value: unknown, version: number): Uint8Array {
  const to = new PartsWriter()
  to.small.int16(version)
  codecFor(shape, { version, flexible: false }).write(to, value)
  return Uint8Array.from(Buffer.concat(to.finish()))
}
