// Escapes the directory names that a file system cannot store as they are. No topic name contains the escape character,
// so an escaped name means the same on every file system.
//
//   aux+x-0      `aux.x-0`, which Windows takes for a device
//   1+orders-0   `orders-0`, beside a directory whose name differs only in case

const DEVICES = '(con|prn|aux|nul|com\\d|lpt\\d)'
const DEVICE_NAME = new RegExp(`^${DEVICES}\\.`, 'i')
const ESCAPED_DEVICE_NAME = new RegExp(`^${DEVICES}\\+`, 'i')
const NUMBER = /^[1-9]\d*\+/

/** Returns a name of the same length that Windows accepts. Most names are returned unchanged. */
export function escapeDeviceName(name: string): string {
  return name.replace(DEVICE_NAME, '$1+')
}

/** `number` is positive. */
export function numberedName(name: string, number: number): string {
  return `${number}+${name}`
}

/** Reverses `escapeDeviceName` and `numberedName`. */
export function unescapeName(name: string): string {
  return name.includes('+') ? name.replace(NUMBER, '').replace(ESCAPED_DEVICE_NAME, '$1.') : name
}
