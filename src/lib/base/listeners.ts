// Parses and formats listener lists in Kafka's syntax: `INSIDE://10.0.0.1:9092,OUTSIDE://k.example:443`. A single
// listener may omit its name: `10.0.0.1:9092`.

const NAMED = /^([A-Za-z0-9_-]{1,64}):\/\/(\S+)$/

/** Returns the addresses by listener name, in order, or undefined if `text` is malformed. An omitted name is ''. */
export function readListeners(text: string): ReadonlyMap<string, string> | undefined {
  if (text === '') return new Map()
  const parts = text.split(',').map((part) => part.trim())
  if (parts.length === 1 && !text.includes('://')) return new Map([['', parts[0]!]])
  const named = parts.map((part) => NAMED.exec(part))
  const listeners = new Map(named.flatMap((match) => (match === null ? [] : [[match[1]!, match[2]!] as const])))
  return listeners.size === parts.length ? listeners : undefined
}

/** The inverse of `readListeners`. */
export function writeListeners(listeners: ReadonlyMap<string, string>): string {
  return [...listeners].map(([name, address]) => (name === '' ? address : `${name}://${address}`)).join(',')
}

/** The broker settings that give Kafka listeners their own TLS files. */
export const LISTENER_FILE_SETTINGS = [
  'kafka.tls.cert.file',
  'kafka.tls.key.file',
  'kafka.tls.ca.file',
  'kafka.tls.crl.file'
] as const
export type ListenerFileConfig = { readonly [Name in (typeof LISTENER_FILE_SETTINGS)[number]]?: string }

/** Parses `OUTSIDE:/a.pem,PARTNER:/b.pem` into listener names and paths. An omitted name is ''. */
export function readListenerFiles(text = ''): (readonly [listener: string, path: string])[] {
  if (text === '') return []
  return text.split(',').map((part) => {
    const [, listener = '', path = ''] = /^(?:([\w-]*): *)?(.*)$/s.exec(part.trim())!
    return [listener, path]
  })
}
