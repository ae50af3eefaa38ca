// The broker settings for the bucket, which holds tiered segments and backups.

import { BUCKET_URL, BUCKET_URL_FORMS } from '../base/bucket-url.ts'
import type { KeyTable } from './key.ts'

export const REMOTE_KEYS = {
  'remote.backup.retention.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: 31_622_400_000,
    default: 86_400_000,
    dynamic: true,
    featureLevel: 3,
    doc: 'How far back the cluster can be restored. A restore point expires this long after the next one was taken'
  },
  'remote.upload.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    default: 60_000,
    dynamic: true,
    featureLevel: 3,
    doc: 'The interval between restore points. A restore loses the records that were written after the newest one'
  },
  'remote.verify.requests.per.hour': {
    type: 'int',
    unit: '',
    min: 60,
    max: 100_000_000,
    default: 3_600,
    dynamic: true,
    featureLevel: 4,
    doc: 'The average number of requests with which the cluster verifies its bucket in the background. Half of them read records, at up to 8 MiB each'
  },
  'remote.storage.url': {
    type: 'text',
    default: '',
    form: new RegExp(`^$|${BUCKET_URL.source}`, 'u'),
    expected: BUCKET_URL_FORMS,
    doc:
      'The bucket for tiered storage and backups: `s3://bucket/prefix`, or `file:///directory` if all brokers share ' +
      'that directory. S3 uses the standard AWS credentials'
  },
  'remote.storage.endpoint': {
    type: 'text',
    default: '',
    form: /^$|^https?:\/\/[^\s@?#]{1,500}$/,
    expected: 'https://host:port or http://host:port, without credentials',
    doc: 'The address of an S3-compatible server, such as MinIO. Requests to it are path-style. If empty, AWS is used'
  },
  'remote.storage.region': {
    type: 'text',
    default: '',
    form: /^[\w-]{0,100}$/,
    expected: 'a region such as eu-west-1',
    doc: 'The region of the bucket. If empty, it comes from AWS_REGION or the AWS profile, or is us-east-1'
  },
  'remote.storage.encryption': {
    type: 'text',
    default: '',
    form: /^(|AES256|aws:kms|aws:kms:dsse)$/,
    expected: 'AES256, aws:kms or aws:kms:dsse',
    doc: "The server-side encryption that uploads to S3 request. If empty, the bucket's default applies"
  },
  'remote.storage.kms.key.id': {
    type: 'text',
    default: '',
    form: /^[\w:/.-]{0,2048}$/,
    expected: 'the id, ARN or alias of a KMS key',
    doc: 'The KMS key for uploads, which implies `aws:kms`. If empty, `aws:kms` uses the AWS managed key `aws/s3`'
  },
  'remote.storage.generation': {
    type: 'int',
    unit: '',
    min: 0,
    max: 2 ** 31 - 1,
    default: 0,
    dynamic: true,
    clusterWide: true,
    featureLevel: 3,
    doc:
      'Raising this with `weir config alter broker` starts a new archive at remote.storage.url, after the bucket ' +
      'was lost or replaced. Earlier objects are still read from their old URL, and are never deleted'
  },
  'remote.storage.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    default: 30_000,
    dynamic: true,
    featureLevel: 3,
    doc:
      'How long a request to the bucket, including its retries, may make no progress. An upload that has begun gets ' +
      'half as much again for each of its first 4 MiB, which socket buffers may hold'
  }
} as const satisfies KeyTable
