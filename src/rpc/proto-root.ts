// The parsed proto/*.proto files. The build inlines the result into this module, so bundles do not need proto/.

import { parseProtos } from './proto-files.ts'

export const protoRoot = parseProtos()
