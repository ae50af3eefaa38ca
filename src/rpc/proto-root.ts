// The parsed proto/weir/v1 files. The build inlines the result into this module, so bundles do not need proto/.

import { parseProtos } from './proto-files.ts'

export const protoRoot = parseProtos()
