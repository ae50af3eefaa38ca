// Removes secrets from text that is about to be shown. All the rules are here. They are applied where output is
// created: by the logger, the audit log, `fault` and `WeirError`, the history, and the command line's stderr.
//
// A secret is recognized by its name, such as `ssl.keystore.password`, or by its form, such as the user information of
// a URL. Every pattern runs in linear time, because clients choose the text.

import { isNear } from './spelling.ts'

export const HIDDEN = '[hidden]'
const SCANNED_CHARS_MAX = 8_000
/** How far beyond the shown part of a value `quoteValue` looks for the end of a secret within it. */
const LOOKAHEAD_CHARS = 250
/** Replacing a shorter part of an argument would garble a message. */
const PART_CHARS_MIN = 4

const SECRET_NAME =
  /(?:pass(?:word|wd|phrase)|pwd|secrets?|token|credentials?|authorization|signature|jaas(?:.config)?|user.?info|(?:access|account|api|keystore|private|secret|ssl).?key(?:.pem)?)$/i
const LAST_WORD = /(?<![^._-])[^._-]{5,}$/
/** The parts of a schema registry's configuration that hold free-form properties, such as the credentials of a KMS. */
const OPAQUE_FIELD = /^(?:default|override)(?:Metadata|RuleSet)$/
const ADDRESS_FIELD = /^(?:address(?:es)?|url|schemaRegistry)$/
/** The fields that hold the value of the setting that a `key` field beside them names. */
const SETTING_FIELD = /^(?:value|before|after)$/

/** Text without a match has no secret that `redactText` can recognize. */
const MAY_HAVE_SECRET = /[=@]|:\S|": "|PRIVATE KEY|eyJ|Bearer |Basic /
const PRIVATE_KEY = /(-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----)[^"']*?(?=-----END|["']|$)/g
const JWT = /(?<![\w-])eyJ[\w-]{8,}(?:\.[\w-]*){0,4}/g
const AUTHORIZATION = /\b(Bearer|Basic) (?![a-z]{1,100}[,.;:)]?(?:\s|$))[\w+/.~=-]{12,}/g
/** The part of a URL after its scheme. It ends at an unescaped quotation mark, so JSON around it stays valid. */
const URL_REST = /:\/\/(?:[^\s"\\]|\\.){1,8000}/g
const WORD = /[^\s"]+/g
const LOGIN_MODULE = /LoginModule\s+(?:required|requisite|sufficient|optional)\b/
/** The start of `name=value`, of `"name":"value"`, or of `dotted.name:value` unless the value is a partition or port. */
const ASSIGNMENT = /(?<![\w.-])([\w.-]{1,200})( ?= ?|\\?": ?(?=\\?")|:(?![\s"]|\d{1,5}\b))/g
/** A value in quotation marks, which may themselves be escaped or be missing at the end, or else a single word. */
const ASSIGNED_VALUE =
  /(\\")(?:\\\\\\.|[^"\\]|\\[^"]){0,8000}|(")(?:[^"\\]|\\.){0,8000}|(')[^']{0,8000}|(?:[^\s"\\]|\\.){1,8000}/sy

/** True if a setting, option or field of this name holds a secret. The last word may be misspelled. */
export function isSecretName(name: string): boolean {
  if (SECRET_NAME.test(name.slice(-30))) return true
  const word = LAST_WORD.exec(name.slice(-12))?.[0].toLowerCase()
  return word !== undefined && (isNear('password', word, 2) || isNear('secret', word, 1))
}

/** Redacts a message or a log field. `known` lists secrets that the text may repeat in any form. */
export function redactText(text: string, known: readonly string[] = []): string {
  const rest = known.reduce((result, secret) => (secret === '' ? result : result.replaceAll(secret, HIDDEN)), text)
  if (!MAY_HAVE_SECRET.test(rest)) return rest
  const withoutKeys = rest
    .replaceAll(PRIVATE_KEY, `$1${HIDDEN}`)
    .replaceAll(JWT, HIDDEN)
    .replaceAll(AUTHORIZATION, `$1 ${HIDDEN}`)
  const shown = redactAssignments(withoutKeys).replaceAll(URL_REST, (url) => `://${redactUrl(url.slice(3))}`)
  return shown.includes('@') ? shown.replaceAll(WORD, redactAddress) : shown
}

/**
 * Redacts one whole value that a user has supplied. Unlike `redactText`, it knows where the value ends, so it also
 * removes a secret that contains spaces or quotation marks.
 */
export function redactValue(value: string): string {
  return redactText(redactWhole(value))
}

function redactWhole(value: string): string {
  if (LOGIN_MODULE.test(value)) return HIDDEN
  const scheme = /^[\w+.-]{1,30}:\/\//.exec(value)?.[0]
  if (scheme !== undefined) return scheme + redactUrl(value.slice(scheme.length))
  const [assignment, name = ''] =
    /^([\w.-]{1,200})(?:\s*=|(?<=\..*|password):(?!\d{1,5}(?::\d{1,16})?$))/.exec(value) ?? []
  if (assignment !== undefined && isSecretName(name)) return assignment + HIDDEN
  return hasUserInfo(value) ? HIDDEN + value.slice(value.lastIndexOf('@')) : value
}

/** Quotes a value for an error message. It is redacted before it is shortened, which could disguise a secret. */
export function quoteValue(value: string, charsMax: number): string {
  // One request can have thousands of long invalid names, so the slower rules get little more than what is shown.
  const whole = redactWhole(value.slice(0, SCANNED_CHARS_MAX))
  const scanned = whole.slice(0, charsMax + LOOKAHEAD_CHARS)
  const shown = redactText(scanned)
  return JSON.stringify(
    shown.length > charsMax || scanned.length < whole.length ? `${shown.slice(0, charsMax)}…` : shown
  )
}

/** Redacts the value of a setting. If Weir does not know the name, it may be one of Kafka's secrets, or be mistyped. */
export function redactSetting(name: string, value: string, isKnown = true): string {
  return isKnown && !isSecretName(name) ? redactValue(value) : HIDDEN
}

/** Returns a copy of a request or an event with every string redacted. A setting is an object with a `key`. */
export function redactFields<T>(fields: T, isKnownSetting: (name: string) => boolean = () => true): T {
  const redact = (value: unknown, name: string, setting?: unknown): unknown => {
    if (OPAQUE_FIELD.test(name)) return HIDDEN
    if (typeof value === 'string') {
      if (typeof setting === 'string' && SETTING_FIELD.test(name))
        return redactSetting(setting, value, isKnownSetting(setting))
      if (isSecretName(name)) return HIDDEN
      return ADDRESS_FIELD.test(name) ? redactValue(value) : redactText(value)
    }
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return value.map((item) => redact(item, name))
    const { key } = value as { readonly key?: unknown }
    return Object.fromEntries(Object.entries(value).map(([field, item]) => [field, redact(item, field, key)]))
  }
  return redact(fields, '') as T
}

/**
 * Returns a function that redacts the messages of a command. It also knows the secrets in the command's arguments,
 * which an error may repeat without the name or the form that identifies them.
 */
export function argumentRedactor(args: readonly string[]): (text: string) => string {
  const replacements = args.flatMap((arg, index) => {
    const [, option = args[index - 1] ?? '', value = arg] = /^(--[\w.-]+)=(.*)$/s.exec(arg) ?? []
    const isMisplaced = option.startsWith('--') && isSecretName(option.replace(/-file$/, '')) && !isPath(value)
    const shown = isMisplaced ? HIDDEN : redactValue(value)
    if (shown === value) return []
    // A parser of lists or addresses quotes only the part that it rejects.
    const parts = value.split(/[,@?]/).filter((part) => !shown.includes(part))
    return [value, ...parts.sort((a, b) => b.length - a.length)]
      .filter((part) => part.length >= PART_CHARS_MIN)
      .flatMap((part) =>
        [part, JSON.stringify(part).slice(1, -1)].map((one) => [one, part === value ? shown : HIDDEN] as const)
      )
  })
  return (text) =>
    redactText(replacements.reduce((rest, [part, shown]) => replaceWithPrefixes(rest, part, shown), text))
}

/** Replaces `part`, also where it has been shortened with an ellipsis. */
function replaceWithPrefixes(text: string, part: string, shown: string): string {
  const pieces = text.split(part).join(shown).split('…')
  const replaceEnd = (piece: string) => {
    const at = Math.max(piece.lastIndexOf('"'), piece.lastIndexOf('@')) + 1
    return piece.length - at >= PART_CHARS_MIN && part.startsWith(piece.slice(at)) ? piece.slice(0, at) + HIDDEN : piece
  }
  return [...pieces.slice(0, -1).map(replaceEnd), pieces.at(-1)].join('…')
}

/** Redacts the error from reading a JSON file with credentials. `JSON.parse` quotes the text around a mistake. */
export function redactJsonError({ message }: Error): string {
  return message.replace(/^Unexpected token .*is not valid JSON$|^".*" is not valid JSON$/s, 'invalid JSON')
}

function isPath(text: string): boolean {
  return /^(?:[/~]|\.\.?[/\\]|[A-Za-z]:\\)/.test(text) || /^[\w./-]+\.[a-z]{2,10}$/.test(text)
}

/** `rest` follows the scheme. The URL may be invalid, as it is if its password has an unescaped `/`, or be cut short. */
function redactUrl(rest: string): string {
  const at = rest.startsWith('/') ? -1 : rest.lastIndexOf('@')
  const query = rest.indexOf('?')
  // Either the password contains `?`, or the query contains `@`.
  if (query >= 0 && query < at) return HIDDEN
  if (at < 0 && /^[^:/?[]*:(?!\/\/|(?:port|PORT)\b|\d{0,11}(?:[^\w%+=~-]|$))/.test(rest)) return HIDDEN
  const shown = query < 0 ? rest.slice(at + 1) : `${rest.slice(at + 1, query)}?${HIDDEN}`
  return at < 0 ? shown : `${HIDDEN}@${shown}`
}

/** Redacts `user:password@host:port`. Without the port, it could be a name, such as `GROUP:a@b`. */
function redactAddress(word: string): string {
  const at = word.lastIndexOf('@')
  if (!/^@(?:[\w.-]+|\[[\da-f:.]+\]):\d/i.test(word.slice(at)) || !hasUserInfo(word)) return word
  return (/^['(]/.exec(word)?.[0] ?? '') + HIDDEN + word.slice(at)
}

/** False for principals, for lists of controllers such as `1@host:port,2@host:port`, for URLs and for JSON. */
function hasUserInfo(text: string): boolean {
  const at = text.lastIndexOf('@')
  if (at < 0 || text.includes('://') || /^\s*(?:User:|Group:|RULE:|[{[]\s*")/.test(text)) return false
  return text
    .slice(0, at + 1)
    .replaceAll(/(?:\[[\da-f:.]{1,50}\])?:\d{1,5}, ?\d*(?=@)/gi, '')
    .includes(':')
}

function redactAssignments(text: string): string {
  // A login module may give its options any name.
  const jaasStart = LOGIN_MODULE.exec(text)?.index ?? Infinity
  let result = ''
  let copied = 0
  for (const { 0: start, 1: name = '', 2: separator, index } of text.matchAll(ASSIGNMENT)) {
    if (index < copied || (separator === ':' && !name.includes('.'))) continue
    if (index < jaasStart && !isSecretName(name)) continue
    if (text.startsWith(HIDDEN, index + start.length)) continue
    ASSIGNED_VALUE.lastIndex = index + start.length
    const [value, ...quotes] = ASSIGNED_VALUE.exec(text) ?? []
    const quote = quotes.join('')
    // Hints use an ellipsis as a placeholder.
    if (value === undefined || ['', '…'].includes(value.slice(quote.length))) continue
    result += text.slice(copied, index + start.length) + quote + HIDDEN
    copied = index + start.length + value.length
  }
  return result + text.slice(copied)
}
