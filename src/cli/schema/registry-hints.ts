// Translates the remedies for common registry errors to commands and options. The registry words them for any client.

const SUBJECT_NOT_FOUND = /^subject ["'](.*)["'] not found/i
const SCHEMA_FILE = /\.(avsc|json|proto)$/

/** Returns undefined if the message needs no hint. */
export function registryHint(message: string): string | undefined {
  const [, subject] = SUBJECT_NOT_FOUND.exec(message) ?? []
  if (subject !== undefined) {
    return SCHEMA_FILE.test(subject)
      ? 'if this is a file, first add it to a subject with `weir schema register SUBJECT FILE`'
      : "list subjects with `weir schema list`; a topic's subject is usually TOPIC-value"
  }
  if (message.includes('add a reference'))
    return 'to use a registered schema, pass --reference NAME=SUBJECT to `weir schema register` and `weir schema check`'
  if (message.includes('compatibilityPolicy to LENIENT'))
    return 'to set the policy, run `weir schema config SUBJECT --compatibility-policy LENIENT`'
  return undefined
}
