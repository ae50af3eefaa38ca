// The parts of the AWS SDK that Weir uses. The build embeds them in this module.

export {
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  type S3ClientConfig,
  type ServerSideEncryption
} from '@aws-sdk/client-s3'
