// Resolves regex subscriptions to topic names. Topics are matched in slices, so that a large cluster does not block the
// event loop.

import { err, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Timers } from '../../../src/lib/ports.ts'

export interface TopicPattern {
  /** The approximate cost of matching one topic name. */
  readonly steps: number
  /** Returns true if the pattern matches the entire name. */
  matches(name: string): boolean
}

/** The total matching cost allowed per event loop iteration, in `TopicPattern.steps`. */
const SLICE_STEPS = 20_000
/** The limit for each shard, of which a broker has up to 50 by default. A compiled pattern uses 15 to 70 KB. */
const CACHED_PATTERNS_MAX = 16

interface CachedExpression {
  readonly pattern: TopicPattern
  /** The topics that existed in the cluster when this expression was last evaluated. */
  known: MetadataImage['topicIdByName']
  matching: ReadonlySet<string>
}

export class TopicExpressions {
  readonly #timers: Timers
  readonly #image: () => MetadataImage
  readonly #compile: (text: string) => Result<TopicPattern>
  readonly #expressions = new Map<string, CachedExpression>()
  /** One callback for each regex search that has yielded to the event loop. Calling it resumes the search. */
  readonly #paused = new Set<() => void>()
  #isClosed = false

  constructor(timers: Timers, image: () => MetadataImage, compile: (text: string) => Result<TopicPattern>) {
    this.#timers = timers
    this.#compile = compile
    this.#image = image
  }

  /** Returns the sorted names of all topics that fully match the expression `text`. Internal topics never match. */
  async topicsOf(text: string): Promise<Result<readonly string[]>> {
    const found = this.#find(text)
    if (!found.ok) return found
    const expression = found.value
    while (expression.known !== this.#image().topicIdByName) {
      if (this.#isClosed) return err('NOT_COORDINATOR', 'this broker is no longer the coordinator of the group')
      await this.#match(expression)
    }
    return ok([...expression.matching].sort())
  }

  /** Fails all pending matches with NOT_COORDINATOR. */
  close(): void {
    this.#isClosed = true
    for (const resume of this.#paused) resume()
  }

  #find(text: string): Result<CachedExpression> {
    const known = this.#expressions.get(text)
    if (known !== undefined) {
      // The map is ordered by last use.
      this.#expressions.delete(text)
      this.#expressions.set(text, known)
      return ok(known)
    }
    const compiled = this.#compile(text)
    if (!compiled.ok) return compiled
    const expression = { pattern: compiled.value, known: new Map<string, string>(), matching: new Set<string>() }
    if (this.#expressions.size >= CACHED_PATTERNS_MAX) this.#expressions.delete(this.#expressions.keys().next().value!)
    this.#expressions.set(text, expression)
    return ok(expression)
  }

  /** Updates the expression's matches, testing only the topics that were created since the last update. */
  async #match(expression: CachedExpression): Promise<void> {
    const { known, matching, pattern } = expression
    const names = this.#image().topicIdByName
    const found = new Set<string>()
    let steps = 0
    for (const name of names.keys()) {
      if (known.has(name) ? matching.has(name) : !isInternalTopic(this.#image(), name) && pattern.matches(name))
        found.add(name)
      if (!known.has(name)) steps += pattern.steps
      if (steps < SLICE_STEPS) continue
      steps = 0
      await this.#yieldToEventLoop()
      if (this.#isClosed) return
    }
    expression.known = names
    expression.matching = found
  }

  async #yieldToEventLoop(): Promise<void> {
    await new Promise<void>((resolve) => {
      const resume = () => {
        this.#paused.delete(resume)
        resolve()
      }
      this.#paused.add(resume)
      this.#timers.soon(resume)
    })
  }
}
