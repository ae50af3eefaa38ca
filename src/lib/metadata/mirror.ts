// The metadata of mirrors, which copy topics and groups from another cluster at the same offsets.

import { fault, type Fault } from '../base/error-code.ts'

export const SOURCE_MECHANISMS = ['', 'PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const

/** How to connect to the source cluster. Nothing here is secret. An empty string means that a field is not set. */
export interface MirrorSource {
  /** The host:port of the source's Kafka listeners. */
  readonly addresses: readonly string[]
  readonly tls: boolean
  /** The trusted CA certificates in PEM format. Default: the system's. */
  readonly ca: string
  /** The client's certificate chain in PEM format. */
  readonly cert: string
  readonly skipHostnameCheck: boolean
  /** One of SOURCE_MECHANISMS. */
  readonly mechanism: string
  /** The SASL user, or the OAuth client id. */
  readonly username: string
  readonly tokenEndpoint: string
  readonly scope: string
}

/** These values must never appear in a response, a log line, the history or a backup. */
export interface MirrorSecrets {
  /** The SASL password, or the OAuth client secret. */
  readonly password: string
  /** A fixed OAUTHBEARER token. */
  readonly token: string
  /** The unencrypted private key of `MirrorSource.cert`, in PEM format. */
  readonly key: string
  /** The source's OAUTHBEARER extensions, with one NAME=VALUE per line. */
  readonly extensions?: string | undefined
}

export const NO_SECRETS: MirrorSecrets = { password: '', token: '', key: '' }

/** How to connect to the source's schema registry. An empty string means that a field is not set. */
export interface MirrorRegistry {
  /** One or more URLs, separated by commas, or `SOURCE_REGISTRY.url`. */
  readonly url: string
  readonly username: string
  /** The trusted CA certificates and the client's certificate chain, in PEM format. */
  readonly ca: string
  readonly cert: string
  readonly secrets: MirrorSecrets
}

/** The built-in registry of a Weir source, which is read through the Kafka connection. Needs feature level 4. */
export const SOURCE_REGISTRY: MirrorRegistry = { url: 'source', username: '', ca: '', cert: '', secrets: NO_SECRETS }

/** Patterns in which `*` matches any text and `?` one character. An empty `include` selects every name. */
export interface NameFilter {
  readonly include: readonly string[]
  readonly exclude: readonly string[]
}

export interface MirrorSettings {
  /** Selects the topics to start copying. A topic that is being copied continues even if it no longer matches. */
  readonly topics: NameFilter
  readonly groups: NameFilter
  readonly copyAcls: boolean
  /** The throttle for the whole mirror, or 0 for none. */
  readonly bytesPerSecond: number
  /** The replication factor of new copies, or 0 for this cluster's default. */
  readonly replicationFactor: number
}

/** True if the mirror is meant to copy a whole cluster, even if it excludes some topics. */
export function selectsAllTopics({ topics: { include } }: MirrorSettings): boolean {
  return include.length === 0 || include.includes('*')
}

/** The broker that follows the source's topics and groups. The controller replaces it when it is fenced or drained. */
export interface MirrorManager {
  /** -1 if every broker is fenced, or if the mirror is promoted. */
  readonly brokerId: number
  /** The metadata offset of the assignment, so it also increases when a mirror is re-created. */
  readonly epoch: number
}

/** A `promoted` mirror has finished: it has no manager, and can only be deleted. */
export type MirrorState = 'active' | 'paused' | 'promoted'

export interface MirrorDefinition {
  readonly name: string
  /** The metadata offset at which the mirror was created. It distinguishes mirrors that had the same name. */
  readonly id: number
  readonly state: MirrorState
  readonly sourceClusterId: string
  readonly source: MirrorSource
  readonly secrets: MirrorSecrets
  /** Incremented whenever `source`, `secrets` or `registry` is replaced. */
  readonly sourceVersion: number
  readonly settings: MirrorSettings
  /** Set while the mirror follows a schema registry, which ends with its promotion. */
  readonly registry?: MirrorRegistry | undefined
  /**
   * Set instead of `registry` while a standby waits until it can follow `SOURCE_REGISTRY`, as when that is still empty.
   * Meanwhile this cluster's registry is writable. Set beside `registry`, it means that the registry has been locked,
   * and that the manager has yet to confirm that following would replace nothing. Needs feature level 4.
   */
  readonly awaitsSchemas?: boolean | undefined
  /**
   * Set if the mirror was created at `FEATURE_LEVELS.allAcls` or later. An older mirror copies no ACLs on the cluster
   * or on subjects, so that an upgrade gives nobody access.
   */
  readonly mayCopyAllAcls?: boolean | undefined
  /** Set beside `registry` if the operator has not asked for it. The first promotion then ends following. */
  readonly followsByDefault?: boolean | undefined
  /**
   * Set beside a `registry` that the operator has asked for. This cluster's registry is locked, and the manager has yet
   * to confirm that it has no schemas of its own. Needs feature level 4.
   */
  readonly checksRegistry?: boolean | undefined
}

/** True if this cluster's registry is a replica, rather than only locked. */
export function isFollowing({
  awaitsSchemas,
  checksRegistry,
  registry
}: Pick<MirrorDefinition, 'awaitsSchemas' | 'checksRegistry' | 'registry'>): boolean {
  return registry !== undefined && awaitsSchemas !== true && checksRegistry !== true
}

export function hasSecrets({ registry, secrets }: Pick<MirrorDefinition, 'registry' | 'secrets'>): boolean {
  return [secrets, registry?.secrets ?? NO_SECRETS].some((all) => Object.values(all).some(Boolean))
}

export interface MirrorImage extends MirrorDefinition {
  readonly manager: MirrorManager
  /** The topics that this mirror has promoted. It never copies them again, even after they are deleted. */
  readonly promotedNames: ReadonlySet<string>
  /** The `aclKey` of each ACL that this mirror has created or adopted, and no operator has added. It removes no others. */
  readonly copiedAcls: ReadonlySet<string>
}

export interface MirrorStop {
  /** A short identifier of the kind of problem, such as `gap`. */
  readonly code: string
  readonly reason: string
}

/** The origin of a topic that a mirror has created. It outlives the mirror. */
export interface TopicMirror {
  /** The name of the mirror. */
  readonly name: string
  /** Empty if the source has no topic ids. */
  readonly sourceTopicId: string
  /** For each partition, the source's log start offset when the partition was created here or a gap was accepted. */
  readonly startOffsets: readonly number[]
  readonly state: 'copying' | 'stopped' | 'promoted'
  /** Set while the state is `stopped`. */
  readonly stop?: MirrorStop
  /** Incremented whenever the topic is resumed, so that a delayed request cannot stop it again. */
  readonly generation: number
  /** For each partition that existed at the promotion, the first leader epoch of local writes. Empty until then. */
  readonly promotedEpochs: readonly number[]
  /** The sum of the partitions' committed end offsets just before the promotion, if it is known. */
  readonly promotedEnd?: number
  /** The terms of `promotedEnd`, by partition. Needs `FEATURE_LEVELS.promotedEnds`. */
  readonly promotedEnds?: readonly number[]
  /** True if the promotion was forced, so that the last commits of groups may be missing. */
  readonly wasForced?: boolean
  /** For each partition, a number that only increases, so that a delayed request has no effect. See `isUnchecked`. */
  readonly purgeMarks?: readonly number[]
}

/** An odd mark means that the partition has copied across holes, and must still be checked for missed tombstones. */
export function isUnchecked(purgeMark: number): boolean {
  return purgeMark % 2 === 1
}

interface MaybeMirrored {
  readonly mirror?: TopicMirror | undefined
}

/** True if the topic belongs to a mirror and has not been promoted, so it is read-only. */
export function isMirrored(topic: MaybeMirrored | undefined): boolean {
  return topic?.mirror !== undefined && topic.mirror.state !== 'promoted'
}

/** True if the topic is a copy that has stopped because its original no longer exists. */
export function hasLostOriginal(topic: MaybeMirrored): boolean {
  const code = topic.mirror?.stop?.code
  return isMirrored(topic) && (code === 'deleted' || code === 'recreated')
}

/** A mirror's client id on its source is this prefix followed by its name. */
export const MIRROR_CLIENT_ID_PREFIX = 'weir-mirror-'

/** Returns the leader epoch below which a partition's batches are copies: 0 if none are, and Infinity if all are. */
export function firstLocalEpoch(topic: MaybeMirrored | undefined, partition: number): number {
  return isMirrored(topic) ? Infinity : (topic?.mirror?.promotedEpochs[partition] ?? 0)
}

/** Returns the error for a write to a mirrored topic, or undefined if the topic is writable. No client retries it. */
export function mirroredTopicFault(topic: (MaybeMirrored & { readonly name: string }) | undefined): Fault | undefined {
  if (topic?.mirror === undefined || !isMirrored(topic)) return undefined
  return fault(
    'POLICY_VIOLATION',
    `topic ${topic.name} is read-only while mirror ${topic.mirror.name} copies it`,
    `use the source cluster, or run \`weir mirror promote ${topic.mirror.name} --topic ${topic.name}\``
  )
}

/** Returns the topics of mirror `name` that have not been promoted. */
export function mirroredTopics<T extends MaybeMirrored>(
  image: { readonly topics: ReadonlyMap<string, T> },
  name: string
): (T & { readonly mirror: TopicMirror })[] {
  return [...image.topics.values()].filter(
    (topic): topic is T & { readonly mirror: TopicMirror } => topic.mirror?.name === name && isMirrored(topic)
  )
}

export function unknownMirror(name: string): Fault {
  return fault('RESOURCE_NOT_FOUND', `mirror ${name.slice(0, 100)} does not exist`, 'see `weir mirror list`')
}
