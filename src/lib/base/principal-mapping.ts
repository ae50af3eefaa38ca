// Implements Kafka's `ssl.principal.mapping.rules`, which map the distinguished name of a certificate to a user name.

import { weirError } from './error-code.ts'

/** Returns the user name, or undefined if no rule matches. */
export type PrincipalMapping = (distinguishedName: string) => string | undefined

/** Matches an optional rule and the comma that follows it. */
const RULE = /^\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))?\s*(?:,|$)/
const IGNORE_CASE = '(?i)'

/** Parses a list of rules. Throws WeirError INVALID_CONFIG if a rule is invalid. */
export function parsePrincipalMapping(text: string): PrincipalMapping {
  const rules: PrincipalMapping[] = []
  for (let rest = text; rest !== '';) {
    const match = RULE.exec(rest)
    if (match === null) throw invalidRule(rest, 'expected DEFAULT or RULE:pattern/replacement/[LU]')
    const [whole, isDefault, pattern, replacement = '', letterCase = ''] = match
    if (isDefault !== undefined) rules.push((name) => name)
    if (pattern !== undefined) rules.push(createRule(pattern, replacement, letterCase))
    rest = rest.slice(whole.length)
  }
  return (name) => {
    for (const rule of rules) {
      const user = rule(name)
      if (user !== undefined) return user
    }
    return undefined
  }
}

function createRule(pattern: string, replacement: string, letterCase: string): PrincipalMapping {
  const everywhere = compile(pattern)
  const whole = new RegExp(`^(?:${everywhere.source})$`, everywhere.flags.replace('g', ''))
  return (name) => {
    if (!whole.test(name)) return undefined
    // As in Kafka, a rule applies only if its pattern matches the whole name. The replacement is then applied to every
    // match of the pattern in the name.
    let user = ''
    let end = 0
    for (const match of name.matchAll(everywhere)) {
      user += name.slice(end, match.index) + expand(replacement, match)
      end = match.index + match[0].length
    }
    user += name.slice(end)
    return letterCase === 'L' ? user.toLowerCase() : letterCase === 'U' ? user.toUpperCase() : user
  }
}

/**
 * Compiles a Java regular expression. The `u` flag rejects Java-only syntax such as `\Q`, which would otherwise
 * silently match something else. The flag also rejects escaped punctuation, so such escapes are converted to code
 * points.
 */
function compile(pattern: string): RegExp {
  const ignoresCase = pattern.startsWith(IGNORE_CASE)
  const source = pattern
    .slice(ignoresCase ? IGNORE_CASE.length : 0)
    .replaceAll(/\\(.)/gu, (escape, char: string) =>
      /[A-Za-z0-9]/.test(char) ? escape : `\\u{${char.codePointAt(0)!.toString(16)}}`
    )
  try {
    return new RegExp(source, ignoresCase ? 'giu' : 'gu')
  } catch (error) {
    throw invalidRule(pattern, (error as Error).message)
  }
}

/** Expands Java's replacement syntax: `$1`, `${name}` and backslash escapes. References to missing groups are kept. */
function expand(replacement: string, match: RegExpMatchArray): string {
  return replacement.replaceAll(/\\(.)|\$\{(\w+)\}|\$\d+/g, (text, char?: string, name?: string) => {
    if (char !== undefined) return char
    if (name !== undefined)
      return match.groups !== undefined && name in match.groups ? (match.groups[name] ?? '') : text
    const digits = text.slice(1)
    for (let length = digits.length; length > 0; length--) {
      const group = Number(digits.slice(0, length))
      if (group < match.length) return (match[group] ?? '') + digits.slice(length)
    }
    return text
  })
}

function invalidRule(rule: string, reason: string): Error {
  return weirError(
    'INVALID_CONFIG',
    `invalid rule ${JSON.stringify(rule)} in ssl.principal.mapping.rules: ${reason}`,
    'example: RULE:^CN=(.*?),OU=Services.*$/$1/L,DEFAULT'
  )
}
