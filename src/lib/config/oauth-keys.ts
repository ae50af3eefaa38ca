// The settings for verifying OAuth tokens, with the names, forms and defaults of a Kafka broker.

import { FOREVER, type KeyTable } from './key.ts'

export const OAUTH_KEYS = {
  'sasl.oauthbearer.jwks.endpoint.url': {
    type: 'text',
    default: '',
    form: /^$|^(https?:\/|file:)\/\S+$/i,
    expected: 'https://… or file:///…',
    doc: 'The URL of the JSON Web Key Set (JWKS) that is used to verify OAuth tokens from the identity provider'
  },
  'sasl.oauthbearer.expected.issuer': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,1000}$/,
    expected: 'a name or URL',
    doc: 'The issuer that OAuth tokens must have in their `iss` claim'
  },
  'sasl.oauthbearer.expected.audience': {
    type: 'text',
    default: '',
    form: /^[^\0]{0,1000}$/,
    joinsList: true,
    expected: 'a name or URL, or several with commas',
    doc: 'The audiences, one of which OAuth tokens must have in their `aud` claim'
  },
  'sasl.oauthbearer.sub.claim.name': {
    type: 'text',
    default: 'sub',
    form: /^[^\s]{1,100}$/,
    expected: 'a name',
    doc: 'The OAuth token claim that contains the user name'
  },
  'sasl.oauthbearer.allow.unverified.issuer': {
    type: 'bool',
    default: false,
    doc: 'Whether sasl.oauthbearer.expected.issuer may be empty, which accepts tokens with any issuer'
  },
  'sasl.oauthbearer.allow.unverified.audience': {
    type: 'bool',
    default: false,
    doc: 'Whether sasl.oauthbearer.expected.audience may be empty, which accepts tokens with any audience'
  },
  'sasl.oauthbearer.scope.claim.name': {
    type: 'text',
    default: 'scope',
    form: /^[^\0]{1,100}$/,
    expected: 'a name',
    doc: 'Accepted for compatibility with Kafka. It has no effect, because ACLs do not use scopes'
  },
  'sasl.oauthbearer.clock.skew.seconds': {
    type: 'int',
    unit: 'seconds',
    min: 0,
    max: 2 ** 31 - 1,
    default: 30,
    doc: 'The allowed difference between the clocks of the identity provider and this node'
  },
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: FOREVER,
    default: 3_600_000,
    doc: 'How long signing keys are cached. Keys from a file are cached for at most 10 seconds'
  },
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 100,
    doc: 'The delay after a failure to load the signing keys. It doubles with each further failure'
  },
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: FOREVER,
    default: 10_000,
    doc: 'The maximum delay between attempts to load the signing keys'
  }
} as const satisfies KeyTable
