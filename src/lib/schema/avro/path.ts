// The location of a value in messages, such as `Order.lines[2].price`.

import { quote } from '../errors.ts'

const MAX_PATH_LENGTH = 300

/** Field names, map keys and array indexes. */
export type Path = (string | number)[]

export function formatPath(root: string, path: Path): string {
  const steps = path.map((step) => {
    if (typeof step === 'number') return `[${step}]`
    return /^\w+$/.test(step) ? `.${step}` : `[${quote(step)}]`
  })
  return shortenPath(root + steps.join(''))
}

export function shortenPath(path: string): string {
  return path.length > MAX_PATH_LENGTH ? `…${path.slice(-MAX_PATH_LENGTH)}` : path
}
