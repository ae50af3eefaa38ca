// The parsed proto/*.proto. The build replaces this module by its result, so that a bundle needs no proto/ directory.

import { parseProtos } from './proto-files.ts'

export const protoRoot = parseProtos()
