// What the parts of a mirror's manager have in common.

import type { KafkaSource, SourceConfig } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { AdminCalls } from '../../../cluster/admin-calls.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import type { InternalTopics } from '../../../cluster/internal-topic-creator.ts'
import type { MirrorCalls } from '../mirror-calls.ts'
import type { LetterTopics } from '../../queue/exports.ts'
import type { BrokerCall } from '../schemas/registry-client.ts'

export const CONTROLLER_CALL = { timeoutMs: 15_000 }

/** The settings of this broker that decide access together with the ACLs. */
export interface AccessSettings {
  /** Empty if ACLs are not enforced. */
  readonly superUsers: ReadonlySet<string>
  readonly allowsIfNoAclFound: boolean
  readonly mappingRules: string
  readonly acceptsCertificates: boolean
}

export interface MirrorDependencies extends Pick<Ports, 'clock' | 'timers' | 'random' | 'logger' | 'onInternalError'> {
  readonly brokerId: number
  readonly brokerCalls: BrokerCalls
  readonly adminCalls: AdminCalls
  readonly calls: MirrorCalls
  readonly internalTopics: InternalTopics
  readonly letters: LetterTopics
  readonly accessSettings: AccessSettings
  /** True if only a node with a certificate can read the metadata. */
  readonly protectsSecrets: boolean
  readonly image: () => MetadataImage
  /** Returns a new client, which the caller closes. */
  readonly openSource: (config: SourceConfig) => KafkaSource
  /** Calls this cluster's schema registry as a node. */
  readonly callRegistry: BrokerCall
}

export interface ManagedMirror {
  readonly deps: MirrorDependencies
  readonly source: KafkaSource
  /** Returns the current metadata. Throws NOT_COORDINATOR once this manager has been replaced. */
  mirror(): MirrorImage
}
