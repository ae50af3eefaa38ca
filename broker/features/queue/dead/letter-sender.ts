// Appends the dead letters of one share partition to a topic, in batches that the topic accepts.

import { ErrorCode, WeirError } from '../../../../src/lib/base/error-code.ts'
import type { Clock } from '../../../../src/lib/ports.ts'
import type { DeadRange } from '../record-states.ts'
import type { IndexEntry } from '../share-types.ts'
import { batchOf, toLetter, type Content, type ContentState } from './letter-format.ts'
import type { LetterSource, LetterTarget, LetterTopics } from './letter-topics.ts'

export interface LetterSenderDependencies {
  readonly clock: Clock
  readonly letters: LetterTopics
}

export interface DeadOffset extends Omit<DeadRange, 'first' | 'last'> {
  readonly offset: number
}

export interface Letter extends DeadOffset {
  readonly content: Content
  readonly state: ContentState
  /** The timestamp of the original record. */
  readonly timestamp: number
}

/** INVALID_RECORD is the error for max.decompressed.message.bytes. */
const TOO_LARGE: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD
])
/** The error of a job can quote its record, so it is withheld too. */
const RESTRICTED = {
  topic: '',
  worker: '',
  timestamp: '',
  message: 'The record is withheld, because a reader of this topic may not read the source topic.'
}

export class LetterSender {
  readonly #deps: LetterSenderDependencies
  readonly #source: LetterSource
  readonly #isIndexed: boolean

  constructor(deps: LetterSenderDependencies, source: LetterSource, isIndexed: boolean) {
    this.#deps = deps
    this.#source = source
    this.#isIndexed = isIndexed
  }

  /** `target` is a partition of the internal topic, which takes letters of any size. */
  sendInternally(target: LetterTarget, letters: readonly Letter[]): Promise<readonly IndexEntry[]> {
    const { clock, letters: topics } = this.#deps
    return this.send(target, letters, async (letter) => {
      const content = await topics.appendParts(target, this.#source, letter.content, clock.wallMs())
      return this.send(target, [{ ...letter, content, state: 'split' }])
    })
  }

  /** Splits a batch that is too large for the topic, and compresses a single letter that still is. */
  async send(
    target: LetterTarget,
    letters: readonly Letter[],
    onTooLarge?: (letter: Letter, error: WeirError) => Promise<readonly IndexEntry[]>
  ): Promise<readonly IndexEntry[]> {
    const { clock, letters: topics } = this.#deps
    const { bytesMax, partition, topicId } = target
    const batch = batchOf(
      letters.map((letter) => this.#encode(letter)),
      clock.wallMs()
    )
    const fits = batch.length <= bytesMax
    const half = letters.length >> 1
    try {
      if (fits || half === 0) {
        const first = await topics.append(target, fits ? batch : await topics.recompress(batch, 'gzip'))
        return letters.map(({ offset, state }, index) => ({
          offset,
          letter: { topicId, partition, offset: first + index },
          hasCopy: state === 'copied' || state === 'split'
        }))
      }
    } catch (error) {
      if (!(error instanceof WeirError) || !TOO_LARGE.has(error.code) || onTooLarge === undefined) throw error
      if (half === 0) return onTooLarge(letters[0]!, error)
    }
    const entries = await this.send(target, letters.slice(0, half), onTooLarge)
    return entries.concat(await this.send(target, letters.slice(half), onTooLarge))
  }

  #encode({ content, deliveryCount, offset, reason, state, timestamp, worker }: Letter): Content {
    const { groupId, partition, topic, topicId } = this.#source
    return toLetter(content, {
      topic,
      partition: String(partition),
      offset: String(offset),
      group: groupId,
      'delivery.count': String(deliveryCount),
      message: reason,
      'topic.id': topicId,
      ...(this.#isIndexed && { worker, timestamp: String(timestamp), content: state }),
      ...(state === 'restricted' && RESTRICTED)
    })
  }
}
