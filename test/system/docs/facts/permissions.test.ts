// Checks the permissions that the manual states in prose, and that its tables omit none that a handler requires.
// test/system/e2e/permissions.test.ts checks the main table against a cluster.

import { ACTIONS, type Action, type ActionName } from '../../../../src/lib/access/actions.ts'
import { API_OPERATIONS, operationOf, type OperationName } from '../../../../src/lib/access/operations.ts'
import { CONDITIONAL_PERMISSIONS } from '../../../support/permission-table.ts'
import { expectNone, MANUAL } from './manual-statements.ts'
import { PERMISSION_FACTS } from './permission-facts.ts'
import { FILES, filesNamed, sourceOf } from './source-values.ts'

const NAMES = '(?:describe|alter)[-_]configs|read|write|create|delete|alter|describe|all'
const OPERATION = String.raw`(?:\x60(?:${NAMES})\x60|\x60?\b(?:${NAMES.toUpperCase()})\b(?! /)\x60?)`
/** The context tells a permission from a command or a value of the same name. */
const STATES_PERMISSION = new RegExp(
  String.raw`${OPERATION}(?: on | permission)|(?:needs?|without|lacking) ${OPERATION}|\| ${OPERATION}(?:$|[.,]| and )`
)

/** The keys are in lower case, because a service names `Admin/DrainBroker` as `admin.drainBroker`. */
const REQUESTS = new Map(Object.keys(API_OPERATIONS).map((name) => [name.toLowerCase(), name as OperationName]))

describe('the permissions in the manual', () => {
  const facts = Object.entries(PERMISSION_FACTS).map(([pattern, sources]) => ({
    subject: new RegExp(pattern),
    sources
  }))
  const statements = MANUAL.filter(({ text }) => STATES_PERMISSION.test(text))

  it('agree with the code', () => {
    const wrong = statements.flatMap(({ page, text }) => {
      const stated = listOf(text.match(new RegExp(OPERATION, 'g'))!)
      const actions = facts
        .filter(({ subject }) => subject.test(text))
        .flatMap(({ sources }) => sources.flatMap(expand))
      const required = listOf(actions.map((name) => ACTIONS[name].operation))
      return stated === required
        ? []
        : `${page}: "${text}" states ${stated}, but the code requires ${required || '(no source is known)'}`
    })
    const advice = 'correct the page, or name the request in test/system/docs/facts/permission-facts.ts'
    expectNone(wrong, advice)
  })

  it('need every entry of permission-facts.ts', () => {
    const unused = facts.filter(({ subject }) => !statements.some(({ text }) => subject.test(text)))
    expectNone(
      unused.map(({ subject }) => subject.source),
      'no page matches these keys, so update or delete them'
    )
  })

  it('include only conditional permissions that a handler checks', () => {
    const unchecked = CONDITIONAL_PERMISSIONS.flatMap(({ actions, checkedIn }) => {
      const source = filesNamed(checkedIn).map(sourceOf).join()
      return actions.filter((name) => !source.includes(`'${name}'`)).map((name) => `${checkedIn}: ${name}`)
    })
    expectNone(unchecked, 'update CONDITIONAL_PERMISSIONS, and run `make docs`')
  })

  it('include every permission that a gRPC service requires by name', () => {
    const missing = FILES.filter((file) => file.endsWith('-service.ts')).flatMap((file) => {
      const source = sourceOf(file)
      return [...source.matchAll(/\.authorize\([\w.]+, '(\w+)'/g)]
        .filter(
          ({ 1: name, index }) =>
            !requestsAt(source, index)
              .flatMap(listedActions)
              .includes(name as ActionName)
        )
        .map(([, name]) => `${file}: ${name}`)
    })
    expectNone(missing, 'add a row to CONDITIONAL_PERMISSIONS, and run `make docs`')
  })
})

/** Returns a named action alone, or all the actions that a request requires. */
function expand(name: ActionName | OperationName): readonly ActionName[] {
  if (name in ACTIONS) return [name as ActionName]
  const { actions } = operationOf(name as OperationName)
  return actions.flatMap((action) => [action, ...((ACTIONS[action] as Action).also ?? [])])
}

function listedActions(request: OperationName): readonly ActionName[] {
  const conditional = CONDITIONAL_PERMISSIONS.filter(({ requests }) => requests.includes(request))
  return [...expand(request), ...conditional.flatMap(({ actions }) => actions)]
}

/** Returns the request whose handler contains `index`. In a helper function, it can be any request of the file. */
function requestsAt(source: string, index: number): readonly OperationName[] {
  const enclosingFunction = source.slice(0, index).split(/^}$/m).at(-1)!
  const handled = requestsNamedIn(enclosingFunction)
  return handled.length > 0 ? handled.slice(-1) : requestsNamedIn(source)
}

function requestsNamedIn(source: string): readonly OperationName[] {
  return [...source.matchAll(/(\w+)\.(?=(\w+))/g)].flatMap(
    ([, service, method]) => REQUESTS.get(`${service}/${method}`.toLowerCase()) ?? []
  )
}

function listOf(operations: readonly string[]): string {
  const names = operations.map((name) => name.replaceAll('`', '').replace('_', '-').toLowerCase())
  return [...new Set(names)].sort().join(', ')
}
