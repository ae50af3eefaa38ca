// What the components of tiered storage share.

import type { LoadNode } from '../../../../src/lib/archive/manifest-node.ts'
import type { BrokerConfig } from '../../../../src/lib/config/keys.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { BrokerIdentity } from '../../../cluster/admin-calls.ts'
import type { ControllerLink } from '../../../cluster/controller-link.ts'
import type { Archives } from '../archives.ts'
import type { PointHeads } from './point-heads.ts'
import type { TierSlots } from './transfer-slots.ts'

export interface TierContext
  extends BrokerIdentity,
    Pick<Ports, 'clock' | 'logger' | 'onInternalError' | 'random' | 'timers'> {
  readonly archives: Archives
  readonly config: BrokerConfig
  readonly link: Pick<ControllerLink, 'call'>
  readonly loadNode: LoadNode
  readonly points: PointHeads
  readonly slots: TierSlots
  image(): MetadataImage
  /** Waits for the active controller's metadata. Rejects with WeirError. */
  currentImage(): Promise<MetadataImage>
}
