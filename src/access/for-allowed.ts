// Executes a batch request for the items that the caller is authorized to access, and returns errors for the rest.

import { weirError, type Fault } from '../base/error-code.ts'

export interface Allowing<Item, Out> {
  /** Returns an error if the caller is not authorized to access the item. */
  readonly faultOf: (item: Item) => Fault | undefined
  readonly refused: (item: Item, why: Fault) => Out
  /** Executes the authorized items. Must return one result per item, in the same order. */
  readonly run: (allowed: readonly Item[]) => Promise<readonly Out[]>
}

/** Runs the authorized items and returns one result for each of `items`, in the same order. */
export async function forAllowed<Item, Out>(
  items: readonly Item[],
  { faultOf, refused, run }: Allowing<Item, Out>
): Promise<readonly Out[]> {
  const faults = items.map(faultOf)
  const allowed = items.filter((_item, index) => faults[index] === undefined)
  const answers = allowed.length === 0 && items.length > 0 ? [] : await run(allowed)
  // A retried request receives its original response, which covers different items if the ACLs have changed since.
  if (answers.length !== allowed.length) {
    throw weirError(
      'INVALID_REQUEST',
      'the user\'s permissions changed after this request was first sent',
      'resend the request with a new request id'
    )
  }
  return answersFor(items, faults, answers, refused)
}

/** Merges the results of the authorized items with an error result for each denied item, in the order of `items`. */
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
