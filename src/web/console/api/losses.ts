// The JSON types of `GET /losses`, which returns a `Page` of unacknowledged losses, and of `POST /losses/acknowledge`.

export type { DataLoss } from '../../../client/types.ts'

export interface AcknowledgeRequest {
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
}
