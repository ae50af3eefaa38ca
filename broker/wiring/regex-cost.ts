// Estimates from its text what a regular expression costs to compile. The engine reports a size only afterwards, and
// takes a second for some expressions of 1,000 characters.

export interface RegexCost {
  /** Characters and character classes after all counted repetitions are expanded. */
  readonly expandedLength: number
  /** Unicode classes and ranges beyond ASCII, each of which can take milliseconds. */
  readonly unicodeSets: number
}

const ESCAPE = String.raw`\\[pPx]\{[^}]*\}|\\[pP].|\\.`
/** One element of RE2's syntax. Invalid expressions need no exact estimate, since the parser rejects them. */
const TOKEN = new RegExp(
  [
    String.raw`\\Q(?<quoted>.*?)(?:\\E|$)`,
    String.raw`(?<ignored>\(\?[a-zA-Z-]*\)|[|*+?])`,
    String.raw`(?<open>\((?:\?[a-zA-Z-]*:|\?P?<\w+>)?)`,
    String.raw`\{(?<min>0|[1-9]\d*)(?:,(?<max>0|[1-9]\d*)?)?\}`,
    String.raw`\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]\\])*\]?`,
    ESCAPE,
    '.'
  ].join('|'),
  'gs'
)
const UNICODE_SET = /\\[pP]|-(?:\\x\{|[\u0080-\uffff])/g

export function estimateRegexCost(text: string): RegexCost {
  /** Expanded length before each open group. */
  const groupStarts: number[] = []
  let length = 0
  /** Expanded length of what a repetition at this point applies to. */
  let operand = 0
  for (const { 0: token, groups } of text.matchAll(TOKEN)) {
    const { ignored, max, min, open, quoted } = groups!
    if (ignored !== undefined || quoted === '') continue
    if (open !== undefined) groupStarts.push(length)
    else if (token === ')') {
      // The group itself counts too, so that an empty one is not free.
      operand = ++length - (groupStarts.pop() ?? 0)
    } else if (min !== undefined) {
      const added = operand * Math.max(Math.min(Number(max ?? min), Number.MAX_SAFE_INTEGER) - 1, 0)
      length += added
      operand += added
      if (length > Number.MAX_SAFE_INTEGER) break
    } else {
      length += quoted?.length ?? 1
      operand = 1
    }
  }
  return { expandedLength: length, unicodeSets: text.match(UNICODE_SET)?.length ?? 0 }
}
