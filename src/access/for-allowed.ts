// Carries out a request about many items for those that its caller may have.

import { weirError, type Fault } from '../base/error-code.ts'

export interface Allowing<Item, Out> {
  /** Why the caller may not have this item; undefined when it may. */
  readonly faultOf: (item: Item) => Fault | undefined
  readonly refused: (item: Item, why: Fault) => Out
  /** One answer for each item, in order. */
  readonly run: (allowed: readonly Item[]) => Promise<readonly Out[]>
}

/** One answer for each item, in order. */
export async function forAllowed<Item, Out>(
  items: readonly Item[],
  { faultOf, refused, run }: Allowing<Item, Out>
): Promise<readonly Out[]> {
  const faults = items.map(faultOf)
  const allowed = items.filter((_item, index) => faults[index] === undefined)
  const answers = allowed.length === 0 && items.length > 0 ? [] : await run(allowed)
  // A repeated request gets its first reply, which may be about other items.
  if (answers.length !== allowed.length) {
    throw weirError(
      'INVALID_REQUEST',
      'the permissions of this user have changed since the request was first sent',
      'send it again with another request id'
    )
  }
  return answersFor(items, faults, answers, refused)
}

/** Puts a refusal for each item that has a fault between the answers for the others. */
export function answersFor<Item, Out>(
  items: readonly Item[],
  faults: readonly (Fault | undefined)[],
  answers: readonly Out[],
  refused: (item: Item, why: Fault) => Out
): readonly Out[] {
  let next = 0
  return items.map((item, index) => {
    const why = faults[index]
    return why === undefined ? answers[next++]! : refused(item, why)
  })
}
