// Converts the errors of the AWS SDK. It keeps only their names, because a message from a server or from a credential
// provider may repeat a credential.

import { ObjectStoreError, type ObjectFaultCode } from '../../ports.ts'

type Meaning = readonly [ObjectFaultCode, string]

const WRONG_CREDENTIALS: Meaning = ['denied', 'the AWS credentials are wrong']
const EXPIRED: Meaning = ['denied', 'the AWS credentials have expired']
const WRONG_REGION: Meaning = ['no-bucket', 'the bucket is in another region; set remote.storage.region']
/** S3 does not always say that KMS or a missing encryption header is the reason. */
const NOT_ALLOWED: Meaning = [
  'denied',
  'access is denied; allow s3:GetObject, PutObject, DeleteObject and ListBucket, and with a KMS key also ' +
    'kms:GenerateDataKey and kms:Decrypt; set remote.storage.encryption if the bucket policy requires it'
]
const KEY_DENIED: Meaning = [
  'denied',
  'access to the KMS key is denied; allow kms:GenerateDataKey and kms:Decrypt in the IAM policy and the key policy'
]
const KEY_UNUSABLE: Meaning = [
  'denied',
  "the KMS key cannot be used; check remote.storage.kms.key.id, and that the key is enabled in the bucket's region"
]
const KMS_BUSY: Meaning = ['unavailable', 'KMS is failing or limiting requests; an S3 Bucket Key reduces them']
const ENCRYPTION_REJECTED: Meaning = [
  'denied',
  'the server rejects the encryption; check remote.storage.encryption, its KMS, and that the endpoint uses https'
]
const UNREACHABLE: Meaning = ['unavailable', 'the connection failed; check remote.storage.endpoint and the server']
const UNTRUSTED: Meaning = [
  'unavailable',
  "the server's certificate is rejected; set NODE_EXTRA_CA_CERTS for a private CA"
]
const UNREADABLE: Meaning = ['denied', 'a file with AWS credentials cannot be read']
const FAILED: Meaning = ['unavailable', 'the request failed']

const MEANINGS = new Map<string, Meaning>([
  ['NoSuchKey', ['missing', 'the object does not exist']],
  ['NoSuchBucket', ['no-bucket', 'the bucket does not exist; create it, or correct the URL']],
  ['InvalidBucketName', ['no-bucket', 'the name of the bucket is invalid']],
  ['InvalidRange', ['corrupt', 'the object is too short']],
  ['InvalidObjectState', ['denied', 'the object is in a storage class that does not allow immediate reads']],
  [
    'CredentialsProviderError',
    ['denied', 'no AWS credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a role']
  ],
  ['InvalidAccessKeyId', WRONG_CREDENTIALS],
  ['SignatureDoesNotMatch', WRONG_CREDENTIALS],
  ['InvalidToken', WRONG_CREDENTIALS],
  ['InvalidIdentityTokenException', WRONG_CREDENTIALS],
  ['ExpiredToken', EXPIRED],
  ['ExpiredTokenException', EXPIRED],
  ['TokenRefreshRequired', EXPIRED],
  ['AccessDenied', NOT_ALLOWED],
  ['PermanentRedirect', WRONG_REGION],
  ['AuthorizationHeaderMalformed', WRONG_REGION],
  // The client corrects its clock offset from the response, so a retry succeeds.
  ['RequestTimeTooSkewed', ['unavailable', "this machine's clock is wrong"]]
])

/** The server does not accept a request in this form. It may accept one without an optional header or operation. */
export class RequestRejected extends ObjectStoreError {}

const REJECTION_STATUSES: ReadonlySet<number | undefined> = new Set([400, 405, 501])
/** These errors have the status 400, but a transfer has failed. */
const TRANSFER_ERRORS: ReadonlySet<string> = new Set(['BadDigest', 'IncompleteBody', 'RequestTimeout'])

interface SdkError {
  readonly name?: string
  readonly message?: string
  readonly code?: unknown
  readonly syscall?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
}

export function asStoreError(error: unknown): ObjectStoreError {
  if (error instanceof ObjectStoreError) return error
  const { name = '', message = '', code: errno, syscall, $metadata } = error as SdkError
  const status = $metadata?.httpStatusCode
  const isSystemError = typeof errno === 'string'
  const fallback =
    status === 401 || status === 403 ? NOT_ALLOWED : isSystemError ? systemMeaning(errno, syscall) : FAILED
  const meaning = encryptionMeaning(name, message) ?? MEANINGS.get(name) ?? fallback
  const isRejected = meaning === FAILED && REJECTION_STATUSES.has(status) && !TRANSFER_ERRORS.has(name)
  const [code, text] = meaning
  const label = /^[\w.:]{1,60}$/.exec(isSystemError ? errno : name)?.[0] ?? 'unknown error'
  const described = `${text} (${label}${status === undefined ? '' : `, HTTP ${status}`})`
  return isRejected ? new RequestRejected(code, described) : new ObjectStoreError(code, described)
}

function encryptionMeaning(name: string, message: string): Meaning | undefined {
  if (/^kms[.:]/i.test(name)) {
    if (/Denied|NotAuthorized/.test(name)) return KEY_DENIED
    return /Throttl|Internal|Timeout|Unavailable/.test(name) ? KMS_BUSY : KEY_UNUSABLE
  }
  if (name === 'AccessDenied' && /\bkms:[A-Z]|customer master key/.test(message)) return KEY_DENIED
  const isRejected = ['InvalidArgument', 'InvalidRequest', 'NotImplemented'].includes(name)
  return isRejected && /\bKMS\b|encryption/i.test(message) ? ENCRYPTION_REJECTED : undefined
}

function systemMeaning(errno: string, syscall: string | undefined): Meaning {
  if (syscall === 'open') return UNREADABLE
  return /CERT|UNABLE_TO_VERIFY/.test(errno) ? UNTRUSTED : UNREACHABLE
}
