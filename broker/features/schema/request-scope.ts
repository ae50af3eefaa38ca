// What the registry's rules can see and do while they handle one request.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Ports } from '../../../src/lib/ports.ts'
import type { Requester, SchemaParser } from '../../../src/lib/schema/parser/port.ts'
import type { RegistryState } from './registry-state.ts'
import type { RegistryRecord } from './schema-records.ts'
import type { TextLease } from './text-budget.ts'

export interface RegistryDependencies extends Pick<Ports, 'clock' | 'logger' | 'onInternalError' | 'timers'> {
  readonly access: Access
  readonly config: Pick<BrokerConfig, `schema.registry.${'listen' | `max.${'bytes' | 'schema.bytes' | 'versions'}`}`>
  readonly image: () => MetadataImage
  /** Throws if the request has been abandoned, so call it again for each use. */
  readonly parser: () => SchemaParser
}

export interface RequestScope extends RegistryDependencies {
  /** May contain uncommitted changes. The response is held back until they are committed. */
  readonly state: RegistryState
  readonly principal: Principal
  readonly lease: TextLease
  readonly requester: Requester
  /** Appends and applies the records, and returns `response`. Check their preconditions in the same tick. */
  readonly write: <Res>(records: readonly RegistryRecord[], response: Res) => Res
}
