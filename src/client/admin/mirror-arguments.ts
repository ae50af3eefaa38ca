// The validation rules for the arguments of the mirror methods. Unknown keys are rejected, because ignoring one could
// send a password without TLS, or promote every topic.

import { weirError } from '../../lib/base/error-code.ts'
import {
  applyRule,
  BOOLEAN,
  CHECKED_ON_USE,
  FUNCTION,
  INTEGER,
  listOf,
  required,
  STRING,
  type ArgumentRule
} from '../arguments/argument-rules.ts'
import { shape, type FieldRules } from '../arguments/argument-shape.ts'
import type * as types from './mirror-types.ts'

export function strict<T>(fields: FieldRules<T>): ArgumentRule {
  return shape<T>(fields, { unknownKeys: 'reject', completeWith: [] })
}

/** Unlike the shared rules, this one never quotes the value. */
function expecting(expected: string, isValid: (value: unknown) => boolean): ArgumentRule {
  return {
    check: (value, call, path) => {
      if (!isValid(value)) throw weirError('INVALID_REQUEST', `${call}: ${path}: expected ${expected}`)
    }
  }
}

const NAME = ['name', required(STRING)] as const
const NAMES = listOf(STRING)
const SECRET = expecting('a string', (value) => typeof value === 'string')
const PEM = expecting(
  'a string with the contents of a PEM file',
  (value) => typeof value === 'string' && (value === '' || value.includes('-----BEGIN '))
)
const EXTENSIONS = expecting(
  'an object whose keys are letters, and whose values are strings of one line',
  (value) =>
    Object.prototype.toString.call(value) === '[object Object]' &&
    Object.entries(value as object).every(
      ([name, text]) => /^[a-z]+$/i.test(name) && typeof text === 'string' && !text.includes('\n')
    )
)
const NON_EMPTY = expecting('an array of at least one topic', (value) => Array.isArray(value) && value.length > 0)
/** On the wire, an empty list selects every topic. */
export const TOPICS: ArgumentRule = {
  check: (value, call, path) => {
    for (const rule of [NAMES, NON_EMPTY]) applyRule(rule, value, call, path)
  }
}
const FILTER = strict<types.MirrorFilter>({ include: NAMES, exclude: NAMES })
const SOURCE = strict<types.MirrorSource>({
  bootstrap: required(NAMES),
  tls: strict<types.MirrorTls>({ ca: PEM, cert: PEM, key: PEM, skipHostnameCheck: BOOLEAN }),
  sasl: strict<types.MirrorSasl>({
    mechanism: required(expecting('a SASL mechanism', (value) => typeof value === 'string' && value !== '')),
    username: STRING,
    password: SECRET,
    tokenEndpoint: STRING,
    scope: STRING,
    extensions: EXTENSIONS,
    token: SECRET
  })
})
const REGISTRY = strict<types.MirrorSchemaRegistry>({
  url: required(expecting('a URL', (value) => typeof value === 'string' && value !== '')),
  user: STRING,
  password: SECRET,
  token: SECRET,
  tls: strict<NonNullable<types.MirrorSchemaRegistry['tls']>>({ ca: PEM, cert: PEM, key: PEM })
})
const OBJECT = expecting('an object or false', (value) => typeof value === 'object')
const CHANGE: FieldRules<types.MirrorChange> = {
  source: SOURCE,
  topics: FILTER,
  groups: FILTER,
  copyAcls: BOOLEAN,
  schemaRegistry: {
    check: (value, call, path) => {
      if (value !== false) for (const rule of [OBJECT, REGISTRY]) applyRule(rule, value, call, path)
    }
  },
  bytesPerSecond: INTEGER,
  replicationFactor: INTEGER
}
const NEW_MIRROR = strict<types.NewMirror>({
  ...CHANGE,
  name: required(STRING),
  source: required(SOURCE),
  validateOnly: BOOLEAN
})

function nameAndOptions<T>(fields: FieldRules<T>) {
  return [NAME, ['options', strict<T>(fields)]] as const
}

export const MIRROR_PARAMETERS = {
  createMirror: [['mirror', required(NEW_MIRROR)]],
  updateMirror: [
    NAME,
    ['change', required(strict<types.MirrorUpdate>({ ...CHANGE, addTopics: FILTER, addGroups: FILTER }))]
  ],
  listMirrors: [],
  describeMirror: nameAndOptions<types.DescribeMirrorOptions>({ partitionsOf: NAMES }),
  waitForMirror: nameAndOptions<types.WaitForMirrorOptions>({
    partitionsOf: NAMES,
    timeoutMs: CHECKED_ON_USE,
    onProgress: FUNCTION
  }),
  verifyMirror: nameAndOptions<types.VerifyMirrorOptions>({ topics: TOPICS, onProgress: FUNCTION }),
  pauseMirror: [NAME],
  resumeMirror: nameAndOptions<types.ResumeMirrorOptions>({ topics: TOPICS, acceptGap: BOOLEAN }),
  promoteMirror: nameAndOptions<types.PromoteMirrorOptions>({
    topics: TOPICS,
    force: BOOLEAN,
    accept: NAMES,
    validateOnly: BOOLEAN,
    waitMs: CHECKED_ON_USE,
    onBlocked: FUNCTION
  }),
  deleteMirror: nameAndOptions<types.DeleteMirrorOptions>({ deleteTopics: BOOLEAN })
} as const
