// The command that changes a mirror, and what the handlers of its actions have in common.

import type { Fault } from '../../../src/lib/base/error-code.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { MirrorAction, MirrorChanges } from '../../../src/lib/metadata/mirror-changes.ts'
import type { MirrorImage } from '../../../src/lib/metadata/mirror.ts'
import type { CommandResult } from '../command-result.ts'
import type { CreateTopics } from '../topic-commands.ts'
import type { GracePeriod } from '../deleted-topic-commands.ts'

export type MirrorChange = { [A in MirrorAction]: { readonly action: A } & MirrorChanges[A] }[MirrorAction]

export interface AlterMirror {
  readonly kind: 'alterMirror'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly name: string
  readonly change: MirrorChange
  /** Applies to the topics that are deleted with the mirror. */
  readonly grace?: GracePeriod
  readonly validateOnly: boolean
  readonly placement: Pick<CreateTopics, 'defaults' | 'partitionsMax' | 'limits' | 'seed'>
  /** One unused topic id for each topic of a `syncTopics` change. */
  readonly newTopicIds: readonly string[]
}

export interface MirrorContext {
  readonly image: MetadataImage
  readonly mirror: MirrorImage
  readonly command: AlterMirror
}

/** The reply has an error or null for each item, and is empty if the change succeeds or fails as a whole. */
export type MirrorResult = CommandResult<readonly (Fault | null)[]>
