// What the checkers read of a cluster. The simulated cluster provides it, and so do the models that test the checkers.

import type { Partition } from '../../../broker/replica/partition.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { Coverage } from '../coverage.ts'

export interface ObservedCluster {
  readonly world: {
    fail(checker: string, message: string, cause?: unknown): void
    readonly coverage: Pick<Coverage, 'reached'>
  }
  readonly controllers: readonly ControllerNode[]
  readonly brokers: readonly BrokerNode[]
  /** The newest committed image that any controller has ever applied. */
  readonly image: MetadataImage | undefined
}

interface Node {
  readonly name: string
  readonly id: number
  /** Data directory. */
  readonly dir: string
  /** Number of processes so far. */
  readonly startCount: number
}

export interface ControllerNode extends Node {
  /** It has lost its disks once. What it acknowledged before may still count. */
  readonly emptied: boolean
  /** Undefined while no process runs. */
  readonly controller:
    | {
        readonly controller: { readonly image: MetadataImage }
        readonly driver: { readonly raft: { readonly role: string; readonly term: number; readonly commit: number } }
      }
    | undefined
  readonly stores: {
    peek(path: string, key: Uint8Array): Uint8Array | undefined
    peekDurable(path: string, key: Uint8Array): Uint8Array | undefined
  }
}

export interface BrokerNode extends Node {
  readonly broker:
    | {
        readonly replicas: { partitions(): Iterable<Replica> }
        readonly metadata: { readonly image: MetadataImage }
      }
    | undefined
  /** Texts of all warnings and errors that it has logged, without their fields. */
  readonly loggedProblems: ReadonlySet<string>
  readonly disk: DiskView & { readonly isFaulty: boolean; readonly hasLostWrites: boolean }
}

export type Replica = Pick<
  Partition,
  'topicId' | 'topic' | 'index' | 'role' | 'leaderEpoch' | 'image' | 'minIsr' | 'config'
> & {
  readonly log: Pick<
    Partition['log'],
    'offline' | 'logStartOffset' | 'highWatermark' | 'flushedOffset' | 'logEndOffset'
  > & { readonly compaction?: { readonly cleanedOffset: number } }
  readonly leader:
    | {
        readonly proposedIsr: readonly number[] | undefined
        /** By broker id: what the leader knows of its followers in its epoch. */
        readonly followers: ReadonlyMap<number, { readonly id: number; readonly ackOffset: number }>
      }
    | undefined
}

export interface DiskView {
  peek(path: string): FileView | undefined
  names(dir: string): readonly string[]
  isNameDurable(path: string): boolean
}

export interface FileView {
  readonly size: number
  readonly durableSize: number
  readonly changes: number
  read(into: Uint8Array, position: number): number
}
