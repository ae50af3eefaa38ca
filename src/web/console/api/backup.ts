// The JSON types of the routes for the backup and for deleted topics.

import type { BackupProblem, BackupStatus, RestoreStatus } from '../../../client/types.ts'
import type { Page } from './responses.ts'

export type { BackupDamage, BackupProblem, DeletedTopicListing } from '../../../client/types.ts'

/** `GET /backup`. The items are the topics that the backup leaves out. */
export interface BackupView extends Page<BackupProblem> {
  readonly backup: Omit<BackupStatus, 'leftOut'>
  readonly restore: RestoreStatus
}
