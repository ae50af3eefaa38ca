// The parsed src/proto files. The build inlines the result into this module, so bundles do not need them.

import { parseProtos } from './proto-files.ts'

export const protoRoot = parseProtos()
