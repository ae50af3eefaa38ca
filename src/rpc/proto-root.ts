// Parses proto/*.proto. In the bundle of a node the build replaces this module by its result.

import { join } from 'node:path'

import protobuf from 'protobufjs'

import { PROTO_DIRECTORY, PROTO_FILES } from './proto-files.ts'

export const protoRoot = new protobuf.Root()
protoRoot.resolvePath = (_origin, target) => join(PROTO_DIRECTORY, target)
protoRoot.loadSync(PROTO_FILES)
protoRoot.resolveAll()
