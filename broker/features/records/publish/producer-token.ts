// The producer token of `Records.Publish`. It holds everything that determines the batches of a call, so that any broker
// builds the same batches for a repeated request. See docs/internals/records-service.md.

import { ByteReader, ByteWriter } from '../../../../src/lib/base/bytes.ts'
import { err, fault, ok, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS, principalText, type Principal } from '../../../../src/lib/base/principal.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import { crc32c, CRC_BYTES, isSealed, seal } from '../../../../src/lib/records/crc32c.ts'

const VERSION = 1
const TOKEN_BYTES = 59
const TOPIC_ID_BYTES = 16
const CRC_AT = TOKEN_BYTES - CRC_BYTES
/** The part of producer.id.expiration.ms for which a token is valid. The rest allows for clock skew between brokers. */
const VALID_FRACTION = 0.9
/** A partition may remember producers for only seconds, of which that part would not cover the skew. */
const SKEW_MS_MAX = 5_000
const NO_OWNER = 0

/** A partition recognizes only five batches of each producer, so a token has several consecutive producer ids. */
export const PRODUCER_IDS = 8
export const EPOCH_MAX = 2 ** 15 - 1
/** The only safe way to continue with other records. A new token would not fence the calls of the old one. */
export const RENEWAL_HINT = 'renew the token by sending it without records'

/** Determines how the records of a call are divided into partitions and batches. */
export interface Placement {
  readonly partitionCount: number
  readonly keylessPartition: number
  readonly batchBytesMax: number
}

/** Each call has its own epoch, so a partition rejects the tokens of earlier calls. See call-order.ts. */
export interface CallNumber {
  readonly firstProducerId: number
  readonly epoch: number
}

export interface ProducerToken extends Placement, CallNumber {
  /** Hashes that catch mistakes. They are not a credential: `Data.Produce` accepts any producer id too. */
  readonly cluster: number
  readonly owner: number
  readonly topicId: string
  readonly issuedMs: number
}

export function clusterHash({ clusterId }: MetadataImage): number {
  return crc32c(Buffer.from(clusterId)) | 0
}

export function ownerHash(principal: Principal): number {
  return principal.name === ANONYMOUS.name ? NO_OWNER : crc32c(Buffer.from(principalText(principal))) | 0
}

export function encodeToken(token: ProducerToken): Uint8Array {
  const bytes = Buffer.allocUnsafe(TOKEN_BYTES)
  const writer = new ByteWriter(bytes)
  writer.int8(VERSION)
  writer.int32(token.cluster)
  writer.int32(token.owner)
  writer.bytes(Buffer.from(token.topicId, 'hex'))
  writer.int64(token.firstProducerId)
  writer.int16(token.epoch)
  writer.int64(token.issuedMs)
  writer.int32(token.partitionCount)
  writer.int32(token.keylessPartition)
  writer.int32(token.batchBytesMax)
  return seal(bytes, CRC_AT, bytes.subarray(0, CRC_AT))
}

export function decodeToken(bytes: Uint8Array): Result<ProducerToken> {
  if (bytes.length !== TOKEN_BYTES) return damaged(`it has ${bytes.length} bytes instead of ${TOKEN_BYTES}`)
  const reader = new ByteReader(bytes)
  const version = reader.int8()
  const token: ProducerToken = {
    cluster: reader.int32(),
    owner: reader.int32(),
    topicId: Buffer.from(reader.bytes(TOPIC_ID_BYTES)).toString('hex'),
    firstProducerId: reader.clampedInt64(),
    epoch: reader.int16(),
    issuedMs: reader.clampedInt64(),
    partitionCount: reader.int32(),
    keylessPartition: reader.int32(),
    batchBytesMax: reader.int32()
  }
  if (!isSealed(bytes, CRC_AT, bytes.subarray(0, CRC_AT))) return damaged('its checksum is wrong')
  const isValid =
    version === VERSION &&
    Math.min(token.firstProducerId, token.epoch, token.keylessPartition, token.batchBytesMax) >= 0 &&
    Number.isSafeInteger(token.firstProducerId + PRODUCER_IDS) &&
    token.keylessPartition < token.partitionCount
  return isValid ? ok(token) : damaged('a field is out of range')
}

function damaged(reason: string): Result<never> {
  return err('INVALID_REQUEST', `producer_token is damaged: ${reason}`, 'pass the bytes of the previous response')
}

/** Returns an error if the token was not issued for this cluster, topic and user. */
export function checkTokenScope(
  token: ProducerToken,
  image: MetadataImage,
  topic: TopicImage,
  principal: Principal
): Fault | undefined {
  if (token.cluster !== clusterHash(image)) return foreign('another cluster')
  if (token.topicId !== topic.id || token.partitionCount > topic.partitions.length) {
    return foreign(`another topic than ${topic.name}, or the topic was re-created`)
  }
  // While authentication is being enabled, some brokers still treat every client as anonymous.
  const owner = ownerHash(principal)
  return token.owner === owner || token.owner === NO_OWNER || owner === NO_OWNER ? undefined : foreign('another user')
}

function foreign(owner: string): Fault {
  return fault(
    'INVALID_PRODUCER_ID_MAPPING',
    `producer_token belongs to ${owner}`,
    'it cannot be renewed, so get a new token with a call that has neither records nor a token'
  )
}

/** Returns an error if a partition may already have forgotten a call that was made with the token. */
export function checkTokenAge(ageMs: number, expirationMs: number): Fault | undefined {
  const limitMs = Math.floor(expirationMs * VALID_FRACTION)
  if (ageMs < limitMs) return undefined
  return fault(
    'UNKNOWN_PRODUCER_ID',
    `producer_token has expired: it is ${ageMs} ms old, and the limit is ${limitMs} ms ` +
      `with producer.id.expiration.ms=${expirationMs}`,
    RENEWAL_HINT
  )
}

/** The same for a partition that may have evicted the token's producer, if it was last seen `windowMs` ago or earlier. */
export function checkNotEvicted(ageMs: number, windowMs: number, partition: string): Fault | undefined {
  if (ageMs + SKEW_MS_MAX < windowMs * VALID_FRACTION) return undefined
  return fault(
    'UNKNOWN_PRODUCER_ID',
    `producer_token has expired: it is ${ageMs} ms old, and ${partition} may have forgotten it, because too many ` +
      'other producers have written since',
    `${RENEWAL_HINT}, and do not get a new token for each call`
  )
}

export function staleToken(topic: string, partition: number): Fault {
  return fault(
    'INVALID_PRODUCER_EPOCH',
    `producer_token is stale: ${topic}-${partition} has stored another request with this token or a later one`,
    `use each token for one request only; to continue, ${RENEWAL_HINT}`
  )
}
