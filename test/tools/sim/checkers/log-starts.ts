// Checks that the log start offset of a replica advances only as far as a trim or retention allows (P15), and that a
// follower does not advance it before a leader (P17).

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { BrokerNode, ObservedCluster, ObservedReplica } from './observed-cluster.ts'

/** What retention must keep of one partition, judged from a history that is independent of the broker's segments. */
export interface RetentionHistory {
  /** Returns the last offset in [from, end) that readers must receive and whose timestamp is at least `sinceMs`. */
  lastRequiredSince(from: number, end: number, sinceMs: number): number | undefined
  /** Returns an upper bound for the size of the batches after `offset` in any replica. */
  bytesAfter(offset: number): number
}

export type RetainingReplica = Pick<ObservedReplica, 'topicId' | 'topic' | 'index' | 'config' | 'role'> & {
  readonly image: Pick<ObservedReplica['image'], 'isr'>
  readonly log: { readonly logStartOffset: number }
}
export type RetainingNode = Pick<BrokerNode, 'id' | 'name'> & { readonly time: { readonly highestWallMs: number } }

interface Allowance {
  /** The offset before which every replica may delete, because followers adopt the log start of their leader. */
  offset: number
  /** The lowest limits that any replica has used, because a deletion can finish after a limit has been raised. */
  retentionMs: number
  retentionBytes: number
}

export class LogStarts {
  readonly #world: Pick<ObservedCluster['world'], 'fail'>
  /** The highest offset that any trim has requested, keyed by `topic-partition`. */
  readonly #trimmed = new Map<string, number>()
  readonly #allowances = new Map<string, Allowance[]>()

  constructor(world: Pick<ObservedCluster['world'], 'fail'>) {
    this.#world = world
  }

  /** Must be called before a trim is requested. */
  allowTrim(log: string, offset: number): void {
    this.#trimmed.set(log, Math.max(this.trimmedEnd(log), offset))
  }

  trimmedEnd(log: string): number {
    return this.#trimmed.get(log) ?? 0
  }

  /** Returns true if retention has just deleted records. Without `history`, retention may delete nothing. */
  check(node: RetainingNode, replica: RetainingReplica, history?: RetentionHistory): boolean {
    const start = replica.log.logStartOffset
    if (start === 0 && history === undefined) return false
    const allowance = this.#allowanceOf(replica)
    if (start <= allowance.offset) return false
    const name = `${replica.topic}-${replica.index}`
    const from = Math.max(allowance.offset, this.trimmedEnd(name))
    allowance.offset = start
    if (start <= from) return false
    if (replica.role === 'follower' && replica.image.isr.includes(node.id)) {
      const text = `${node.name} is an in-sync follower and starts ${name} at ${start}, but no leader has passed ${from}`
      this.#world.fail('retention', `P17: ${text}`)
      return false
    }
    const { retentionBytes, retentionMs } = allowance
    const unexpired =
      history === undefined ? from : history.lastRequiredSince(from, start, node.time.highestWallMs - retentionMs)
    if (unexpired === undefined || (history?.bytesAfter(unexpired) ?? -1) >= retentionBytes) return true
    this.#world.fail(
      'retention',
      `P15: records are deleted too early: ${node.name} starts ${name} at ${start}, but offset ${unexpired} is not ` +
        `trimmed, and within retention.ms=${retentionMs} and retention.bytes=${retentionBytes}`
    )
    return false
  }

  #allowanceOf({ config, index, topicId }: RetainingReplica): Allowance {
    const ofTopic = getOrCreate(this.#allowances, topicId, () => [])
    const allowance = (ofTopic[index] ??= { offset: 0, retentionMs: Infinity, retentionBytes: Infinity })
    if (config['cleanup.policy'].includes('delete')) {
      allowance.retentionMs = lowerLimit(allowance.retentionMs, config['retention.ms'])
      allowance.retentionBytes = lowerLimit(allowance.retentionBytes, config['retention.bytes'])
    }
    return allowance
  }
}

function lowerLimit(limit: number, setting: number): number {
  return setting < 0 ? limit : Math.min(limit, setting)
}
