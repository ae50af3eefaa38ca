// Which topics match the regular expressions to which members subscribe. Many topics are matched in slices, so that the
// broker goes on meanwhile.

import { ok, refuse, type Result } from '../../../src/base/error-code.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { isInternalTopic } from '../../../src/metadata/topic-name.ts'
import type { Timers } from '../../../src/ports.ts'

export interface TopicPattern {
  /** How long it takes to match one topic, roughly. */
  readonly steps: number
  /** Whether the whole name matches. */
  matches(name: string): boolean
}

/** Taken in one turn. */
const SLICE_STEPS = 20_000
/** Compiled patterns that are kept. */
const CACHED_PATTERNS_MAX = 1_000

interface CachedExpression {
  readonly pattern: TopicPattern
  /** The topics of the cluster when they were last matched. */
  known: MetadataImage['topicIdByName']
  matching: ReadonlySet<string>
}

export class TopicExpressions {
  readonly #timers: Timers
  readonly #image: () => MetadataImage
  readonly #compile: (text: string) => Result<TopicPattern>
  readonly #expressions = new Map<string, CachedExpression>()
  /** Goes on with what is being matched. */
  readonly #paused = new Set<() => void>()
  #isClosed = false

  constructor(timers: Timers, image: () => MetadataImage, compile: (text: string) => Result<TopicPattern>) {
    this.#timers = timers
    this.#compile = compile
    this.#image = image
  }

  /** Names of all topics that match `text` as a whole, sorted; internal ones never do. */
  async topicsOf(text: string): Promise<Result<readonly string[]>> {
    const found = this.#find(text)
    if (!found.ok) return found
    const expression = found.value
    while (expression.known !== this.#image().topicIdByName) {
      if (this.#isClosed) return refuse('NOT_COORDINATOR', 'this broker is no longer the coordinator of the group')
      await this.#match(expression)
    }
    return ok([...expression.matching].sort())
  }

  /** Whoever waits is told NOT_COORDINATOR. */
  close(): void {
    this.#isClosed = true
    for (const resume of this.#paused) resume()
  }

  #find(text: string): Result<CachedExpression> {
    const known = this.#expressions.get(text)
    if (known !== undefined) return ok(known)
    const compiled = this.#compile(text)
    if (!compiled.ok) return compiled
    const expression = { pattern: compiled.value, known: new Map<string, string>(), matching: new Set<string>() }
    if (this.#expressions.size >= CACHED_PATTERNS_MAX) this.#expressions.delete(this.#expressions.keys().next().value!)
    this.#expressions.set(text, expression)
    return ok(expression)
  }

  /** Looks only at topics that are new since the last time. */
  async #match(expression: CachedExpression): Promise<void> {
    const { known, matching, pattern } = expression
    const names = this.#image().topicIdByName
    const found = new Set<string>()
    let steps = 0
    for (const name of names.keys()) {
      if (known.has(name) ? matching.has(name) : !isInternalTopic(name) && pattern.matches(name)) found.add(name)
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
