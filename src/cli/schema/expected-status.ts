// Handles the registry errors that are an expected result of a request, such as a subject without a configuration.

import { SchemaRegistryError } from '../../client/schema/registry-error.ts'

export const FORBIDDEN = 403
export const NOT_FOUND = 404

/** Resolves with undefined if the request is rejected with one of these HTTP statuses. */
export async function unlessStatus<T>(request: Promise<T>, ...statuses: readonly number[]): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof SchemaRegistryError && statuses.includes(error.status)) return undefined
    throw error
  }
}
