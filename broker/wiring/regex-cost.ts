// Inspects the source text of a regular expression to estimate how expensive it is to compile. The engine reports the
// program size only after compiling, which takes a second for some expressions of 1,000 characters.

export interface RegexCost {
  /** The number of characters and character classes after expanding all counted repetitions. */
  readonly expandedLength: number
  /** The number of Unicode classes and non-ASCII ranges. Each can take milliseconds to compile. */
  readonly unicodeSets: number
}

const ESCAPE = String.raw`\\[pPx]\{[^}]*\}|\\[pP].|\\.`
/** Matches one token of RE2 syntax. Invalid expressions need no exact estimate, because the parser rejects them. */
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
  /** The expanded length at the start of each open group. */
  const groupStarts: number[] = []
  let length = 0
  /** The expanded length of the most recent element. A repetition such as `{3}` multiplies this length. */
  let operand = 0
  for (const { 0: token, groups } of text.matchAll(TOKEN)) {
    const { ignored, max, min, open, quoted } = groups!
    if (ignored !== undefined || quoted === '') continue
    if (open !== undefined) groupStarts.push(length)
    else if (token === ')') {
      // Count the group itself too, so that an empty group has a cost.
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
