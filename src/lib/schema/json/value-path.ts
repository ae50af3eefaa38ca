// Writes the location of a value as a JSONPath, such as `$.items[0].price`.

import { quote } from '../errors.ts'

export const ROOT_PATH = '$'

export function propertyStep(name: string): string {
  return /^[\w$-]{1,100}$/.test(name) ? `.${name}` : `[${quote(name)}]`
}

/** The name of a property, or the index of an item. */
export type PathStep = string | number

export function formatPath(steps: readonly PathStep[]): string {
  return ROOT_PATH + steps.map((step) => (typeof step === 'string' ? propertyStep(step) : `[${step}]`)).join('')
}
