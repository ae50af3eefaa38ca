// Executes a batch request for the items that the caller is authorized to access, and returns errors for the rest.

import { weirError, type Fault } from '../base/error-code.ts'

export interface BatchAuthorization<Item, Out> {
  /** Returns an error if the caller is not authorized to access the item. */
  readonly authorize: (item: Item, index: number) => Fault | undefined
  readonly denied: (item: Item, error: Fault) => NoInfer<Out>
  /** Executes the authorized items. Must return one result per item, in the same order. */
  readonly run: (allowed: readonly Item[]) => Promise<readonly Out[]>
}

/** Runs the authorized items and returns one result for each of `items`, in the same order. */
export async function runAuthorized<Item, Out>(
  items: readonly Item[],
  { authorize, denied, run }: BatchAuthorization<Item, Out>
): Promise<readonly Out[]> {
  const faults = items.map(authorize)
  const allowed = items.filter((_item, index) => faults[index] === undefined)
  const results = allowed.length === 0 && items.length > 0 ? [] : await run(allowed)
  // If this request is a retry, `run` returns the results of the first attempt. If the ACLs have changed since then,
  // those results belong to a different set of authorized items.
  if (results.length !== allowed.length) {
    throw weirError(
      'INVALID_REQUEST',
      "the user's permissions changed after this request was first sent",
      'resend the request with a new request id'
    )
  }
  return mergeDenials(items, faults, results, denied)
}

/** Merges the results of the authorized items with an error result for each denied item, in the order of `items`. */
export function mergeDenials<Item, Out>(
  items: readonly Item[],
  faults: readonly (Fault | undefined)[],
  results: readonly Out[],
  denied: (item: Item, error: Fault) => Out
): readonly Out[] {
  let next = 0
  return items.map((item, index) => {
    const error = faults[index]
    return error === undefined ? results[next++]! : denied(item, error)
  })
}
