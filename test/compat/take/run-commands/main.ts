// Runs one command line after another in this process, as each would run in its own: that takes a tenth of the time.
// Arguments: the program, then a JSON list of argument lists. After each one's output comes a line `exit CODE`.

import { syncBuiltinESMExports } from 'node:module'
import { pathToFileURL } from 'node:url'

const [node, , program, commands] = process.argv
const exit = process.exit.bind(process)
const codes: (number | string | null | undefined)[] = []
process.exit = ((code?: number | string | null) => {
  codes.push(code)
}) as typeof process.exit
syncBuiltinESMExports()

for (const [index, args] of (JSON.parse(commands!) as readonly (readonly string[])[]).entries()) {
  process.argv = [node!, program!, ...args]
  // Another address is another module: the program runs anew, what it imports is shared.
  await import(`${pathToFileURL(program!).href}?run=${index}`)
  process.stdout.write(`exit ${codes.at(-1)}\n`)
}
exit(0)
